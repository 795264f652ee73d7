/** Tests how a host process requests its volume from the daemon, and when it gives up. */
import type { BulkChannelProvider, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { StorageClosedError, StorageWritesLostError } from '@mycelium/storage'
import type { Volumes } from '@mycelium/storage/component'
import { expect, it, onTestFinished } from 'vitest'
import { hostSocketName } from '../../src/host-protocol/host-wire.ts'
import {
  askForDisk,
  BOOT_MS_MAX,
  HUNG_SECONDS,
  RESUME_MS_MAX,
} from '../../src/host-process/ask-for-disk.ts'
import { serveDisk } from '../../src/component/volume/serve-disk.ts'

/**
 * Requests a disk from a daemon whose volume is refused.
 * @returns when the host gave up, and the daemon's requests
 */
async function ask(refusal: Error, request: object, hasStandby: boolean, daemonMs?: () => number) {
  const clock = createVirtualClock()
  const began = clock.now()
  const asked: Parameters<Volumes['attach']>[] = []
  const attach: Volumes['attach'] = (...given) => {
    asked.push(given)
    return Promise.reject(refusal)
  }
  const open: BulkChannelProvider['open'] = (acceptor, purpose) => {
    const pair = createMemoryChannelPair({ opener: hostSocketName('db'), acceptor, purpose })
    void serveDisk({ volumes: { attach }, logger: { log: () => {} } }, pair.acceptor)
    return Promise.resolve(pair.opener)
  }
  const ended = new AbortController()
  onTestFinished(() => ended.abort())
  let afterMs = Infinity
  askForDisk(
    { clock, near: { open }, hasStandby: () => hasStandby, daemonMs },
    { vm: 'db', id: '0123456789abcdef', ttlMs: 6_000 },
    { ...request, signal: ended.signal },
  ).catch(() => (afterMs = clock.now() - began))
  await clock.advance(2 * RESUME_MS_MAX)
  return { afterMs, asked }
}

it('a guest whose unflushed writes may be lost does not retry the request', async () => {
  const request = { resume: 3, away: 'dead' as NodeId }
  expect(await ask(new StorageWritesLostError('db'), request, false)).toMatchObject({
    afterMs: 0,
    asked: [['vm-db-01234567', { resume: 3, away: ['dead'], ttlMs: 4_000 }]],
  })
})

it.each([
  ['a boot', {}, false, BOOT_MS_MAX],
  ['a guest that another could boot', { resume: 3 }, true, RESUME_MS_MAX],
  ['a guest that nobody else could boot', { resume: 3 }, false, Infinity],
])('%s has its own retry timeout if a daemon refuses', async (_, request, hasStandby, afterMs) => {
  expect(await ask(new StorageClosedError(), request, hasStandby)).toMatchObject({ afterMs })
})

let usedMs = 0

it.each([
  ['hangs', () => 500, true, HUNG_SECONDS * 1_000],
  ['hangs, without a standby', () => 500, false, Infinity],
  ['is overloaded', () => ++usedMs, true, RESUME_MS_MAX],
  ['restarts', () => 0, true, RESUME_MS_MAX],
])('a guest has its own timeout if its daemon %s', async (_, daemonMs, hasStandby, afterMs) => {
  const asked = await ask(new StorageClosedError(), { resume: 3 }, hasStandby, daemonMs)
  expect(asked).toMatchObject({ afterMs })
})
