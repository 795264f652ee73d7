/** Calls a member with wrong types, twice, aborted, and after it stopped. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import { createBootstrap, createRaftMember, openDiskLog } from '../src/index.ts'

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))

test('a member', async () => {
  const node = 'ann' as NodeId
  const [transport] = createMemoryTransports({}, [node]).transports
  await using log = await openDiskLog({ folder: root })
  const machine = { apply: (): void => {}, capture: () => [], restore: (): void => {} }
  const bootstrap = createBootstrap([{ node, diskId: log.diskId }])
  const target = createRaftMember(
    { transport: transport!, log, machine },
    { group: 'g', bootstrap },
  )
  await target.start()
  await target.readIndex()
  const calls = {
    start: [ABORTABLE],
    propose: [Uint8Array.of(1), ABORTABLE],
    readIndex: [ABORTABLE],
  }
  await checkMisuse({ target, calls, isPartial: true })
})
