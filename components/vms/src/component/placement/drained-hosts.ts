/** How drained machines change the hosts that a VM should have. */
import { isDrained, type Workload } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'

type Hosted = Pick<VmDefinition, 'hosts' | 'backups' | 'isStopped' | 'survive'>
type Drains = Pick<Workload, 'drainOf'> | undefined

/**
 * Returns the number of standbys to plan for. A drained host stays listed, so that it keeps its
 * files, but it does not count. The host that was added for it stays until it has resumed.
 */
export function standbysWanted(
  { hosts, backups: standbyCount, isStopped }: Hosted,
  drains: Drains,
): number {
  const states = hosts.flatMap((node) => drains?.drainOf?.(node) ?? [])
  // The disk of a stopped VM is not copied for a machine that will return.
  const missing = states.filter((state) => (isStopped ? state === 'for-good' : isDrained(state)))
  return (
    standbyCount +
    Math.max(missing.length, Math.min(states.length, hosts.length - 1 - standbyCount))
  )
}

/** Returns true for a host that is not replaced while it is unreachable. */
export function mayBeOff(node: NodeId, { isStopped }: Hosted, drains: Drains): boolean {
  const state = drains?.drainOf?.(node)
  return state === 'shutdown' ? !isStopped : state !== undefined
}

/**
 * Returns the hosts with the drained ones last, because the first one boots the VM. A stopped VM
 * with a scratch disk keeps its order: that disk is on its first host.
 */
export function drainedLast(
  { hosts, isStopped, survive }: Omit<Hosted, 'backups'>,
  drains: Drains,
): NodeId[] {
  if (isStopped && survive === 'restart') return [...hosts]
  const rankOf = (node: NodeId): number => Number(isDrained(drains?.drainOf?.(node)))
  return hosts.toSorted((one, other) => rankOf(one) - rankOf(other))
}
