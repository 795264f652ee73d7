import type { Judge } from '@mycelium/component'
import { identityScoreOf } from '@mycelium/consensus'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { scoresBy } from '../../src/daemon/trust-scores.ts'

const node = 'node' as NodeId

it.each([0, 1, 101, 1_000])('a handshake scores %i trust points as the log does', (points) => {
  const judge = { standingOf: () => ({ points }) } as unknown as Judge
  expect(scoresBy(() => judge).consensusOf(node)).toBe(identityScoreOf(points))
})

it('there is no consensus score while no judge is running', () => {
  expect(scoresBy(() => undefined).consensusOf(node)).toBeUndefined()
})
