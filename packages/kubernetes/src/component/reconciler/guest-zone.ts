import { crc32 } from 'node:zlib'
import { ReconcileLoop, writeStateFile } from '@mycelium/component'
import { unlessAborted } from '@mycelium/interface/system'
import { GuestStore } from '@mycelium/names'
import { TASK_API } from '@mycelium/tasks/component'
import type { KubernetesClient } from '../../client.ts'
import { k3sZoneFilesOf, type ZoneFile, zoneFileOf, zonePathOf } from '../../core/guest-zone.ts'
import type { NodeRoleDeps } from '../node-role.ts'

const RETRY_MS = 5_000
/** How soon our entries return after an administrator has replaced the ConfigMap. */
const REAPPLY_MS = 60_000
const K3S_CONFIG_MAP = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'kube-system', name: 'coredns-custom' },
}
/** The name of the tasks' API is a zone with one record. */
const TASKS_ZONE: ZoneFile = {
  key: 'mycelium-tasks.zone',
  zone: TASK_API.name,
  text: zoneFileOf([{ name: '@', address: TASK_API.address }], 1),
}

/**
 * Keeps the names of projects, VMs and the tasks' API in CoreDNS until `signal` aborts: in the
 * ConfigMap of K3s, or else in this machine's files. Never rejects.
 */
export async function publishGuestZone(
  { context, machine }: Pick<NodeRoleDeps, 'context' | 'machine'>,
  client: KubernetesClient,
  signal: AbortSignal,
): Promise<void> {
  const isK3s = machine.binaries === undefined
  const timing = { intervalMs: isK3s ? REAPPLY_MS : Infinity, retryMs: RETRY_MS }
  const loop = new ReconcileLoop(context, { name: 'names of guests', ...timing, signal })
  const store = new GuestStore(context)
  let serial: number | undefined
  await using following = store.follow(() => {
    const before = serial
    serial = crc32(zoneFileOf(store.guests, 0))
    if (serial !== before) loop.wake()
  })
  await loop.run(async () => {
    await unlessAborted(following.whole, signal)
    const zones = [TASKS_ZONE]
    if (serial !== undefined)
      zones.push({ key: 'mycelium.zone', zone: store.zone, text: zoneFileOf(store.guests, serial) })
    if (isK3s)
      return void (await client.apply(
        { ...K3S_CONFIG_MAP, data: k3sZoneFilesOf(zones) },
        { signal },
      ))
    for (const { zone, text } of zones) await writeStateFile(zonePathOf(context.folder, zone), text)
  })
}
