import type { NodeId } from '@mycelium/interface'
import { type GuestSize, type HostRole, memoryFor } from './vm-memory.ts'

/** Nodes that are named where none has the memory. */
const NAMED_MAX = 5

/** A node that may host VMs. */
export interface HostCandidate {
  readonly node: NodeId
  /** VMs that it hosts already, whether they run there or wait. */
  readonly vms: number
  /** Of them, those that should share no machine with the one that is planned. */
  readonly rivals: number
  /** Leads to VMs: whoever kills it cuts them off, so that it should not run them too. */
  readonly isGateway: boolean
  /** What the network has found out about it. @default 'trusted' */
  readonly rank?: 'trusted' | 'unproven' | 'barred'
  /** To the node that plans, in ms; absent: not measured. */
  readonly rttMs?: number
  /** Why it cannot go on with the guest, for people; absent: it can. */
  readonly unfit?: string
  /** Why its host of the VM did not start, which it tries again. */
  readonly failure?: string
  /** Memory beside what those VMs need, in MiB; absent: not known, and taken for enough. */
  readonly freeMebibytes?: number
}

export interface VmHostsPlan extends GuestSize {
  /** As they are, the one that boots it first. */
  readonly hosts: readonly NodeId[]
  /** Wanted beside the active. */
  readonly backups: number
  /** Runs it now. */
  readonly active?: NodeId
  /** Away for so long that somebody else should have their part. */
  readonly lost: ReadonlySet<NodeId>
  readonly candidates: readonly HostCandidate[]
}

/**
 * Who is to host a VM: those who do, without the lost and those that cannot go on with it, and new
 * ones where some are missing: of all that can and have the memory, those without VMs that should
 * be apart from it, that are no gateway, with the fewest VMs, then the nearest. Too many go from
 * the end, and never the active. With nobody to take the part of a lost one that keeps it: it may
 * come back. A barred node gets no new VM, and a trusted one goes before one with as many VMs.
 */
export function planVmHosts(plan: VmHostsPlan): readonly NodeId[] {
  const { hosts, backups, active, lost, candidates } = plan
  const wanted = backups + 1
  const unfit = new Set(candidates.flatMap((one) => (one.unfit === undefined ? [] : one.node)))
  const staying = hosts.filter((node) => node === active || !(lost.has(node) || unfit.has(node)))
  const mayBe = (role: HostRole) => (candidate: HostCandidate) => hasRoom(candidate, plan, role)
  const able = candidates
    .filter(({ node }) => !hosts.includes(node) && !lost.has(node) && !unfit.has(node))
    .filter(({ rank }) => rank !== 'barred')
    .filter(mayBe('backup'))
    .toSorted(
      (one, other) =>
        one.rivals - other.rivals ||
        Number(one.isGateway) - Number(other.isGateway) ||
        one.vms - other.vms ||
        Number(one.rank === 'unproven') - Number(other.rank === 'unproven') ||
        (one.rttMs ?? Infinity) - (other.rttMs ?? Infinity) ||
        (one.node < other.node ? -1 : 1),
    )
  // Where nobody has it yet, the first is to run it; without such a one there is nothing to hold.
  const first = able.find(mayBe('active'))
  const beginning = first ? [first, ...able.filter((one) => one !== first)] : []
  const added = (staying.length > 0 ? able : beginning).map(({ node }) => node)
  const away = hosts.filter((node) => lost.has(node) && !unfit.has(node) && node !== active)
  const all = [...staying, ...added, ...away]
  // Nowhere is no place for a VM: where nobody can have it, it stays with who has it.
  const kept = all.length > 0 ? all.slice(0, wanted) : hosts.slice(0, 1)
  if (active === undefined || kept.includes(active) || !all.includes(active)) return kept
  return [...kept.slice(0, -1), active]
}

/** Why a node gets no VM that it does not host yet, memory apart. */
export function whyNotNew({ node, unfit, rank }: HostCandidate): string | undefined {
  return unfit ?? (rank === 'barred' ? `it is barred: see mycelium trust ${node}` : undefined)
}

/** Whether a node has the memory for a guest, as far as that is known. */
export function hasRoom(
  { freeMebibytes = Infinity }: HostCandidate,
  guest: GuestSize,
  role: HostRole,
): boolean {
  return freeMebibytes >= memoryFor(guest, role)
}

/** What a VM needs, and what there is: one line for whoever wants too much. */
export function describeLack({
  backups,
  candidates,
  ...guest
}: GuestSize & Pick<VmHostsPlan, 'backups' | 'candidates'>): string {
  const needs = [`${memoryFor(guest, 'active')} MiB on the node that runs it`]
  if (backups > 0) needs.push(`${memoryFor(guest, 'backup')} MiB on each backup`)
  const free = candidates
    .toSorted((one, other) => (other.freeMebibytes ?? 0) - (one.freeMebibytes ?? 0))
    .map(({ node, freeMebibytes = 0 }) => `${Math.max(0, freeMebibytes)} MiB on ${node}`)
  const others = free.length > NAMED_MAX ? [`less on ${free.length - NAMED_MAX} more`] : []
  return (
    `a guest with ${guest.memoryMebibytes} MiB needs ${needs.join(' and ')}; there are ` +
    [...free.slice(0, NAMED_MAX), ...others].join(', ')
  )
}
