import type { Judge } from '@mycelium/component'
import { identityScoreOf } from '@mycelium/consensus'
import { isAdmitted } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { scoresBy } from '../../src/daemon/trust-scores.ts'

const node = 'node' as NodeId

it.each([0, 1, 101, 1_000])('a handshake scores %i trust points as the log does', (points) => {
  const judge = { standingOf: () => ({ points }) } as unknown as Judge
  expect(scoresBy(() => judge).consensusOf(node)).toBe(identityScoreOf(points))
})

it.each([
  [{ points: 0, rank: 'barred', isRefused: true }, false],
  [{ points: 0, rank: 'barred' }, true],
  [{ points: 1, rank: 'barred' }, true],
  [{ rank: 'trusted' }, true],
])('a node with the standing %j is admitted: %s', (standing, isIn) => {
  const scores = scoresBy(() => ({ standingOf: () => standing }) as unknown as Judge)
  const factors = { history: scores.historyOf(node), consensus: scores.consensusOf(node) }
  expect(isAdmitted({ crypto: true, network: true, ...factors }, 700)).toBe(isIn)
})

it('there is no consensus score while no judge is running', () => {
  expect(scoresBy(() => undefined).consensusOf(node)).toBeUndefined()
})
