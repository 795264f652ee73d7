import { createOutput } from '@mycelium/component/cli'
import { FORMER } from '@mycelium/component/core'
import { expect, test } from 'vitest'
import { showLines } from '../../src/component/cli-actions.ts'

const [ANN, BOB] = [`12D3KooW${'a'.repeat(44)}`, `12D3KooW${'b'.repeat(44)}`]

test('volume show aligns the replica of a former member with the others', async () => {
  const view = {
    ...{ name: 'web', state: 'degraded', message: '', sizeBytes: 4_096, dataClass: 'standard' },
    ...{ allow: [], dataPath: 'native', copiesWanted: 2, copiesMin: 1 },
    copies: [
      { node: ANN, name: 'ann', state: 'in-sync', isReached: true },
      { node: BOB, state: 'stale', isReached: false },
    ],
  }
  const lines: string[] = []
  const stdout = { write: (text: string) => void lines.push(text.trimEnd()) }
  const typed = (text: string): string => text
  const names = new Map([[BOB, `${FORMER}bob`]])
  const terminals = { stdout: false, stderr: false }
  const init = { format: 'table', terminals, typed, names } as const
  const output = await createOutput({ stdout, stderr: stdout }, init)
  output.result('', view, () => showLines(view as never, typed, { name: 'web' }))
  expect(lines.slice(-2).map((line) => line.trimStart())).toEqual([
    'ann             in-sync',
    'the former bob  stale, unreachable',
  ])
})
