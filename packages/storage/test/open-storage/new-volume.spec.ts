import type { Clock, NodeId } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { createMemoryLeases } from '@mycelium/lease/testing'
import { expect, onTestFinished, test } from 'vitest'
import { createVolume, type OperationDeps } from '../../src/leases/create-and-remove.ts'
import { createIfMissing, planNewVolume } from '../../src/open-storage/new-volume.ts'
import type { StorageCluster } from '../../src/open-storage/storage-types.ts'

const [A, B] = ['a', 'b'] as [NodeId, NodeId]

/** Returns member A while B is down. Its clock stands still, and calls `onWait` for each timer. */
function createMember(onWait: () => void) {
  const grantor = createMemoryLeases()
  const { leases } = grantor.createClient(A)
  onTestFinished(() => leases.stop().finally(() => grantor[Symbol.dispose]()))
  const schedule = (): (() => void) => {
    queueMicrotask(onWait)
    return () => {}
  }
  const clock: Clock = { now: () => 0, unixMs: () => 0, schedule }
  const cluster = { self: A, members: [A, B], clock, peers: () => [] } as unknown as StorageCluster
  const ask = async () => ({ type: 'welcome', disk: 'disk', boot: 'boot' })
  const deps = { leases, random: createSystemRandom(), ask } as unknown as OperationDeps
  return { deps, plan: { ...planNewVolume(cluster, { sizeBytes: 4096 }, undefined), id: 'web' } }
}

test('a volume that exists does not wait for a member that is down', async () => {
  const waited = new AbortController()
  const { deps, plan } = createMember(() => waited.abort())
  await createVolume(deps, { ...plan, on: [A] }, waited.signal)
  await createIfMissing(deps, plan, waited.signal)
  expect(waited.signal.aborted).toBe(false)
})

test('an abort ends the wait for a member that is down', async () => {
  const [stop, reason] = [new AbortController(), new Error('enough')]
  const { deps, plan } = createMember(() => stop.abort(reason))
  await expect(createIfMissing(deps, plan, stop.signal)).rejects.toBe(reason)
})
