import type { FencingLease, FencingLeases } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { KubernetesClient } from '../client.ts'
import { NODE_LABEL } from '../constants.ts'
import { podsOn } from '../core/eviction.ts'
import { type BoundPod, isToMove, leasesOf, type Node, taintsAfter } from '../core/fence.ts'
import { pathOf } from '../core/objects.ts'
import { followLogged, type OperatorDeps } from './reconciler.ts'

const POLL_INTERVAL_MS = 1_000
/**
 * The TTL of a fence. If the operator dies while fencing, the machine waits this long to return.
 */
const HOLD_MS = 10_000

export interface FencingDeps extends OperatorDeps {
  readonly leases: FencingLeases
  /** True if this member still belongs to the cluster under that name. */
  readonly isListed: (node: string, name: string) => Promise<boolean>
}

/**
 * Evicts the pods of each machine whose lease has expired, and restores machines that hold one
 * again, until `signal` aborts. Never rejects.
 */
export async function fenceMachines(deps: FencingDeps, signal: AbortSignal): Promise<void> {
  const nodes = followLogged<Node>(deps, `/api/v1/nodes?labelSelector=${NODE_LABEL}`, signal)
  const note = (error: unknown): void =>
    deps.logger.log('debug', 'reconciling a machine failed and will be retried', {
      error: messageOf(error),
    })
  for (await nodes.whole; !signal.aborted; await pause(POLL_INTERVAL_MS, signal)) {
    const members = Map.groupBy(nodes.items.values(), memberOf)
    const reconciling = [...members.values()].flatMap((own) =>
      own.map((one) => reconcile(deps, one, own.length > 1, signal).catch(note)),
    )
    await Promise.all(reconciling)
  }
}

/**
 * Rejects while the Node of this name is that of another member. A kubelet would adopt that Node
 * without changing its label, and would not register again once the operator has deleted it.
 */
export async function checkNameIsFree(
  client: KubernetesClient,
  { node, name }: { readonly node: string; readonly name: string },
  signal: AbortSignal,
): Promise<void> {
  const found = await client.find<Node>(pathOfNode({ metadata: { name } }), { signal })
  if (found && ![node, ''].includes(memberOf(found)))
    throw new Error(`the Node ${name} of a former machine is not removed yet`)
}

const memberOf = ({ metadata }: Node): string => metadata.labels?.[NODE_LABEL] ?? ''

/**
 * Fences or restores one Node.
 * @param hasOtherNode - its member has another Node, which the lease may be for
 */
async function reconcile(
  deps: FencingDeps,
  machine: Node,
  hasOtherNode: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { leases, logger } = deps
  const { name } = machine.metadata
  const node = memberOf(machine)
  for (const lease of leasesOf(node)) {
    if ((await leases.read(lease, { signal })).holder !== node) continue
    // The member ended this Node's pods before it took another name.
    if (hasOtherNode && !(await deps.isListed(node, name)))
      await clear(deps, machine, false, signal)
    else if (await taint(deps, machine, false, signal)) {
      logger.log('info', 'machine is back', { name })
    }
    return
  }
  const isListed = await deps.isListed(node, name)
  const isDone = !taintsAfter(machine, true) && (await podsToMove(deps, name, signal)).length === 0
  if (isListed && isDone) return
  await whileStopped(leases, node, signal, (signal) => clear(deps, machine, isListed, signal))
}

/** Taints a stopped Node and deletes its pods, and deletes the Node if it is no longer listed. */
async function clear(
  deps: FencingDeps,
  machine: Node,
  isListed: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { client, logger } = deps
  const { name, uid } = machine.metadata
  if (await taint(deps, machine, true, signal)) logger.log('warn', 'machine is fenced', { name })
  for (const { metadata } of await podsToMove(deps, name, signal)) {
    // The preconditions make a late request fail if a kubelet has restarted the pod meanwhile.
    const preconditions = { uid: metadata.uid, resourceVersion: metadata.resourceVersion }
    const body = { gracePeriodSeconds: 0, preconditions }
    const path = pathOf({ apiVersion: 'v1', kind: 'Pod', metadata })
    await client.delete(path, { signal, body }).catch(() => {}) // the next poll retries
  }
  if (isListed) return
  await client.delete(pathOfNode(machine), { signal, body: { preconditions: { uid } } })
}

/**
 * Runs `work` while holding both of a machine's leases, so that it cannot run pods. Rejects if the
 * machine holds one.
 */
async function whileStopped(
  leases: FencingLeases,
  node: string,
  signal: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const held: FencingLease[] = []
  try {
    const init = { ttlMs: HOLD_MS, record: new Uint8Array(), wait: false }
    for (const name of leasesOf(node)) held.push(await leases.acquire(name, init, { signal }))
    await work(AbortSignal.any([signal, ...held.map(({ lost }) => lost)]))
  } finally {
    await Promise.allSettled(held.map((lease) => lease.release({ signal })))
    for (const lease of held) await lease[Symbol.asyncDispose]()
  }
}

/** Adds or removes the taint, and returns whether that changed the Node. */
async function taint(
  { client }: FencingDeps,
  machine: Node,
  isFenced: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  const taints = taintsAfter(machine, isFenced)
  if (taints === undefined) return false
  const metadata = { resourceVersion: machine.metadata.resourceVersion }
  await client.patch(pathOfNode(machine), { metadata, spec: { taints } }, { signal })
  return true
}

async function podsToMove(
  { client }: FencingDeps,
  name: string,
  signal: AbortSignal,
): Promise<BoundPod[]> {
  const { items } = await client.request<{ items: BoundPod[] }>('GET', podsOn(name), { signal })
  return items.filter(isToMove)
}

const pathOfNode = ({ metadata }: Node): string =>
  pathOf({ apiVersion: 'v1', kind: 'Node', metadata })
