import { crc32 } from 'node:zlib'
import { ReconcileLoop, writeStateFile } from '@mycelium/component'
import { GuestStore } from '@mycelium/names'
import type { KubernetesClient } from '../../client.ts'
import { k3sZoneFilesOf, zoneFileOf, zonePathOf } from '../../core/guest-zone.ts'
import type { NodeRoleDeps } from '../node-role.ts'

const RETRY_MS = 5_000
/** How soon our entries return after an administrator has replaced the ConfigMap. */
const REAPPLY_MS = 60_000
const K3S_CONFIG_MAP = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'kube-system', name: 'coredns-custom' },
}

/**
 * Keeps the names of projects and VMs in CoreDNS until `signal` aborts: in the ConfigMap of K3s,
 * or else in this machine's file. It writes nothing in a network without VMs. Never rejects.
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
  await using _following = store.follow(() => {
    const before = serial
    serial = crc32(zoneFileOf(store.guests, 0))
    if (serial !== before) loop.wake()
  })
  await loop.run(async () => {
    if (serial === undefined) return
    const text = zoneFileOf(store.guests, serial)
    const configMap = { ...K3S_CONFIG_MAP, data: k3sZoneFilesOf(store.zone, text) }
    if (isK3s) await client.apply(configMap, { signal })
    else await writeStateFile(zonePathOf(context.folder, store.zone), text)
  })
}
