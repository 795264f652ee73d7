/** The operator: the cluster-wide controllers, which run on one server at a time. */
import { acquireLock, isDrained, ReconcileLoop } from '@mycelium/component'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  VolumeSnapshot,
  VolumeSnapshotContent,
} from '@mycelium/csi'
import type { NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { KubernetesClient } from '../../client.ts'
import type { Resource } from '../../core/objects.ts'
import { tendEndomycetes } from '../../operator/endomycetes.ts'
import { followIfServed } from '../../operator/follow-if-served.ts'
import { untilDown, untilReady } from '../../operator/api-watch.ts'
import { spreadClusterDns } from '../../operator/cluster-dns.ts'
import { drainMachines } from '../../operator/draining.ts'
import { fenceMachines } from '../../operator/fencing.ts'
import { followLogged } from '../../operator/reconciler.ts'
import { coalesce } from '../coalesce.ts'
import { reconcileEndophytes } from '../endophytes.ts'
import type { NodeRoleDeps } from '../node-role.ts'
import { publishGuestZone } from './guest-zone.ts'

const LEASE = 'kubernetes/operator'
/** This is shorter than a machine's lease, so that a new operator exists when that one expires. */
const TTL_MS = 10_000
/** A server hands over the operator role if its own API server is down for this long. */
const DOWN_MS = 10_000
const REVOKED_POLL_INTERVAL_MS = 2_000

/** Runs the operator whenever this server gets the lease. Rejects when `signal` aborts. */
export async function operate(
  deps: NodeRoleDeps,
  client: KubernetesClient,
  signal: AbortSignal,
): Promise<never> {
  for (;;) await operateUnderLease(deps, client, signal)
}

async function operateUnderLease(
  deps: NodeRoleDeps,
  client: KubernetesClient,
  end: AbortSignal,
): Promise<void> {
  const { context, retries, machine, roster } = deps
  const { leases, logger } = context
  await untilReady(client, DOWN_MS, end)
  await using lock = await retries.retry("the operator's lease", end, () =>
    acquireLock(context, LEASE, { ttlMs: TTL_MS, signal: end }),
  )
  logger.log('info', 'this server is the operator of Kubernetes')
  const down = new AbortController()
  const signal = AbortSignal.any([lock.signal, down.signal])
  const isListed = async (node: string, name: string): Promise<boolean> => {
    const { machines = [] } = (await roster.read({ signal })) ?? {}
    return machines.some((one) => one.node === node && one.name === name)
  }
  const isOut = (node: string): boolean => isDrained(context.workload?.drainOf?.(node as NodeId))
  await Promise.allSettled([
    untilDown(client, DOWN_MS, signal).then(() => down.abort(new Error('its API server is down'))),
    removeRevoked(deps, signal),
    fenceMachines({ client, logger, leases, isListed }, signal),
    drainMachines({ client, logger, isDrained: isOut }, signal),
    tendEndomycetes({ client, logger }, { signal }),
    reconcileEndophytes({ client, logger, call: context.call }, signal),
    provision(deps, client, signal),
    ...(machine.binaries === undefined
      ? [spreadClusterDns({ client, logger }, signal), publishGuestZone(deps, client, signal)]
      : []),
  ])
}

/** Removes revoked members from the roster, including those that have no Node. */
async function removeRevoked({ context, peers, roster }: NodeRoleDeps, signal: AbortSignal) {
  const init = { name: 'revoked machines', intervalMs: REVOKED_POLL_INTERVAL_MS, signal }
  const loop = new ReconcileLoop(context, { ...init, failureLevel: 'debug' })
  await loop.run(() => peers.removeRevoked(roster.machines, signal))
}

async function provision(
  { context, retries, roster }: NodeRoleDeps,
  client: KubernetesClient,
  signal: AbortSignal,
): Promise<void> {
  const deps = { client, logger: context.logger }
  await using provisioner = await retries.retry('volumes', signal, () =>
    context.csi.provision(client),
  )
  const update = coalesce(signal, () => {
    if (!classes.isWhole || !claims.isWhole || !volumes.isWhole || !roster.known) return
    provisioner.update({
      machines: roster.machines.map(({ node }) => node as NodeId),
      classes: [...classes.items.values()],
      claims: [...claims.items.values()],
      volumes: [...volumes.items.values()],
      snapshots: snapshots(),
      snapshotContents: contents(),
    })
  })
  const follow = <Item extends Resource>(path: string) =>
    followLogged<Item>(deps, path, signal, update)
  const classes = follow<StorageClass>('/apis/storage.k8s.io/v1/storageclasses')
  const claims = follow<PersistentVolumeClaim>('/api/v1/persistentvolumeclaims')
  const volumes = follow<PersistentVolume>('/api/v1/persistentvolumes')
  const init = { group: 'snapshot.storage.k8s.io', version: 'v1', signal, onChange: update }
  const snapshots = followIfServed<VolumeSnapshot>(deps, 'volumesnapshots', init)
  const contents = followIfServed<VolumeSnapshotContent>(deps, 'volumesnapshotcontents', init)
  for (const { whole } of [classes, claims, volumes]) void whole.then(update)
  roster.changes.addEventListener('change', update, { signal })
  await pause(Infinity, signal)
}
