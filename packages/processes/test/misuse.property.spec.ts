/** Calls a host with wrong types, twice, and after stopping. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { test } from 'vitest'
import * as library from '../src/index.ts'
import { createMemoryProcessTable } from '../src/testing.ts'

test('a host without processes', async () => {
  const root = await mkdtemp(join(tmpdir(), 'misuse-'))
  const [transport] = createMemoryTransports({}, ['a' as NodeId]).transports
  const table = createMemoryProcessTable()
  const deps = { transport: transport!, table, storage: library.createDiskStorage(root) }
  const createProcessHost = { args: [deps, { replicasMax: 1 }], accepts: ['0'] }
  await checkMisuse({ target: library, calls: { createProcessHost }, isPartial: true })
  const reading = { ...ABORTABLE, output: () => {} }
  await checkMisuse({
    target: library.createProcessHost(deps),
    stored: () => table.list(),
    calls: {
      start: [ABORTABLE],
      // This name is refused, so no call waits for nodes that could run the process.
      run: [{ name: 'No name', module: new Uint8Array(8), args: ['one'] }, ABORTABLE],
      list: [],
      connect: ['web'],
      attach: ['web', reading],
      logs: ['web', { ...reading, follows: false }],
      pipe: ['web', { to: 'other' }, ABORTABLE],
      move: ['web', { from: 'a' }, ABORTABLE],
      setComputeLimit: ['web', 1_000, ABORTABLE],
      kill: ['web', ABORTABLE],
      replicaOf: { args: ['id'], accepts: ['0'] },
    },
    [Symbol.asyncDispose]: () => rm(root, { recursive: true }),
  })
})
