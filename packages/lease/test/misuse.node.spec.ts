/** Calls the server and the client with wrong types, twice, aborted, and after they stopped. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import { createLeaseClient, createLeaseServer } from '../src/index.ts'

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))

test('a server', async () => {
  await checkMisuse({
    target: createLeaseServer({}, { folder: root }),
    calls: { start: [ABORTABLE] },
  })
})

test('a client', async () => {
  await using server = createLeaseServer({}, { folder: root })
  await server.start()
  const target = createLeaseClient({}, { self: 'ann' as NodeId, socketPath: server.socketPath })
  await target.ready()
  const init = { ttlMs: 60_000, record: Uint8Array.of(1), wait: false }
  let count = 0
  const calls = {
    acquire: { args: () => [`lease-${count++}`, init, ABORTABLE] },
    read: ['lease', ABORTABLE],
    watch: ['lease', ABORTABLE],
    ready: [ABORTABLE],
    giveBack: [Uint8Array.of(1), ABORTABLE],
  }
  await checkMisuse({ target, calls })
})
