import { compareVerdicts, type RuleVerdict } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { type GuestSize, type HostRole, memoryFor } from '../memory/vm-memory.ts'
import { requiredSite, orderBySite, type Siting } from './vm-sites.ts'

/** The most nodes that are listed in a message about insufficient memory. */
const NAMED_MAX = 5
/** The step in which the loads of nodes are compared. Smaller differences come and go. */
const LOAD_STEP = 0.25

/** A node that may host VMs, with what the rules of the VM being placed say of it. */
export interface HostCandidate extends RuleVerdict {
  /** True if it lacks memory for the guests that it has. */
  readonly isShort?: boolean | undefined
  readonly node: NodeId
  /** The number of VMs that it already hosts, as active host or standby. */
  readonly vms: number
  /** How many of those it runs or will boot. If absent, it counts as none. */
  readonly activeVms?: number
  /** How many of those should not share a machine with the VM being placed. */
  readonly rivals: number
  /** True for a gateway. Its failure cuts VMs off, so it should not also run them. */
  readonly isGateway: boolean
  /**
   * Its trust rank.
   * @default 'trusted'
   */
  readonly rank?: 'trusted' | 'unproven' | 'barred'
  /** Its trust score, if it has one. */
  readonly points?: number
  /** Its failure domain. Nodes that name none count as one. */
  readonly zone?: string | undefined
  /** Its site, in a network that has several. */
  readonly siting?: Siting | undefined
  /** Its trust domain, if it would store a replica of the VM's volume. */
  readonly domain?: string | undefined
  /** True for a demoted light node. It keeps the VMs that it hosts. */
  readonly isDemoted?: boolean
  /** True if it counts as demoted because it is drained. */
  readonly isDrained?: boolean
  /** The round trip to the planning node in ms, if it has been measured. */
  readonly rttMs?: number
  /** Why it cannot take over the guest. It is absent if it can. */
  readonly unfit?: string
  /** Why the VM's host process failed to start there. The node keeps retrying. */
  readonly failure?: string
  /** The remedy that `failure` shows. */
  readonly remedy?: string
  /**
   * The memory that its VMs leave free, in MiB. If absent, it is unknown and assumed to suffice.
   */
  readonly freeMebibytes?: number
  /**
   * What `freeMebibytes` leaves for its other programs. It is absent if their use does not count,
   * because no guest there has a ceiling and the VM's size is named.
   */
  readonly keptMebibytes?: number | undefined
  /** The MiB that its other programs use, if that is more than a machine keeps for them. */
  readonly othersMebibytes?: number
  /** See `usedShareOf`. Only a new VM asks for it. If absent, it counts as low. */
  readonly usedShare?: number | undefined
}

/** The part of a VM's tuning that placement depends on. */
export interface HostRequest {
  readonly selection?: 'latency-optimized' | 'trust' | 'spread'
  readonly isDedicated?: true
}

export interface VmHostsPlan extends GuestSize {
  readonly tuning?: HostRequest | undefined
  /** The current hosts. The first one boots the VM. */
  readonly hosts: readonly NodeId[]
  /** The desired number of standbys. */
  readonly backups: number
  /** The node that runs it now. */
  readonly active?: NodeId | undefined
  /** The hosts that have been unreachable for long enough to be replaced. */
  readonly lost: ReadonlySet<NodeId>
  readonly candidates: readonly HostCandidate[]
}

/**
 * Returns the nodes that should host a VM. Current hosts stay unless they are lost or unfit.
 * Missing hosts are chosen from the fit nodes with enough memory, preferring in this order: the
 * site and trust domain (see `orderBySite` and {@link mayJoin}), fewer
 * anti-affinity conflicts, the VM's `prefer` and `avoid`, its `selection`, not a gateway, clearly
 * less load, fewer VMs, fewer active ones, trusted over unproven, and a shorter round trip. Nodes
 * that are barred, are demoted or do not meet its `require` get no new VM. They keep one that they
 * have, so a removed label costs no standby.
 *
 * Surplus hosts are dropped from the end, but never the active one. A lost host stays if there is
 * no replacement, since it may return.
 */
export function planVmHosts(plan: VmHostsPlan): readonly NodeId[] {
  const { hosts, backups: standbyCount, active, lost, candidates } = plan
  const wanted = standbyCount + 1
  const unfit = new Set(candidates.flatMap((one) => (one.unfit === undefined ? [] : one.node)))
  const staying = hosts.filter((node) => node === active || !(lost.has(node) || unfit.has(node)))
  const mayBe = (role: HostRole) => (candidate: HostCandidate) => hasRoom(candidate, plan, role)
  const able = candidates
    .filter(({ node }) => !hosts.includes(node) && !lost.has(node) && !unfit.has(node))
    .filter((candidate) => whyNotNew(candidate) === undefined)
    .filter(mayBe('backup'))
  const chosen = [...staying]
  while (chosen.length < wanted) {
    const all = guestFirst(chosen, plan)
    const peers = all.filter(({ isDrained }) => !isDrained)
    // The first host must have the memory to run the VM. Without such a node, none is added.
    const [next] = able
      .filter(chosen.length === 0 ? mayBe('active') : ({ node }) => !chosen.includes(node))
      .filter(mayJoin(all[0], plan))
      .sort(
        orderOfHosts(
          plan.tuning,
          peers,
          orderByRoom(able, chosen.length === 0 ? wanted : 0),
          orderByLoad(able),
        ),
      )
    if (next === undefined) break
    chosen.push(next.node)
  }
  const away = hosts.filter((node) => lost.has(node) && !unfit.has(node) && node !== active)
  const all = [...chosen, ...away]
  // A VM always keeps at least one host, even an unfit one.
  const kept = all.length > 0 ? all.slice(0, wanted) : hosts.slice(0, 1)
  if (active === undefined || kept.includes(active) || !all.includes(active)) return kept
  return [...kept.slice(0, -1), active]
}

/** Returns those of the nodes that are candidates, the one that runs or boots the guest first. */
export function guestFirst(
  nodes: readonly NodeId[],
  { active, candidates }: Pick<VmHostsPlan, 'active' | 'candidates'>,
): HostCandidate[] {
  return nodes
    .toSorted((one, other) => Number(other === active) - Number(one === active))
    .flatMap((node) => candidates.find((one) => one.node === node) ?? [])
}

/** Returns a test of whether a node's site allows it to be a standby of the guest on this host. */
export function mayJoin(
  guest: HostCandidate | undefined,
  { backups, candidates }: Pick<VmHostsPlan, 'backups' | 'candidates'>,
): (candidate: HostCandidate) => boolean {
  const excluded = candidates.filter((one) => !one.unmet && whyNotNew(one) !== undefined)
  const site = requiredSite(guest, backups + 1, excluded)
  return ({ siting }) => site === undefined || siting?.site === site
}

type HostOrder = (one: HostCandidate, other: HostCandidate) => number

const byRank: HostOrder = (one, other) =>
  Number(one.rank === 'unproven') - Number(other.rank === 'unproven')
const byRoundTrip: HostOrder = (one, other) => (one.rttMs ?? Infinity) - (other.rttMs ?? Infinity)

/** Orders nodes by how many steps their load is above the lowest among them. */
function orderByLoad(all: readonly HostCandidate[]): HostOrder {
  const lowest = Math.min(...all.flatMap(({ usedShare }) => usedShare ?? []))
  const stepsOf = ({ usedShare }: HostCandidate): number =>
    usedShare === undefined ? 0 : Math.floor((usedShare - lowest) / LOAD_STEP)
  return (one, other) => stepsOf(one) - stepsOf(other)
}

/** Puts first the nodes whose site has room for the most of `wanted` hosts that stay together. */
function orderByRoom(able: readonly HostCandidate[], wanted: number): HostOrder {
  const counts = new Map<string | undefined, number>()
  for (const { siting } of able) {
    if (siting?.policy === 'one') counts.set(siting.site, (counts.get(siting.site) ?? 0) + 1)
  }
  const roomOf = ({ siting }: HostCandidate): number =>
    Math.min(wanted, counts.get(siting?.site) ?? 0)
  return (one, other) => roomOf(other) - roomOf(one)
}

function orderOfHosts(
  wishes: HostRequest | undefined,
  peers: readonly HostCandidate[],
  byRoom: HostOrder,
  byLoad: HostOrder,
): HostOrder {
  const { selection } = wishes ?? {}
  const bySelection = lastingOrderOf(wishes, peers)
  const bySite = orderBySite(peers)
  return (one, other) =>
    bySite(one, other) ||
    one.rivals - other.rivals ||
    compareVerdicts(one, other) ||
    byRoom(one, other) ||
    bySelection(one, other) ||
    (selection === 'trust' && (other.points ?? 0) - (one.points ?? 0)) ||
    (selection === 'latency-optimized' && byRoundTrip(one, other)) ||
    Number(one.isGateway) - Number(other.isGateway) ||
    byLoad(one, other) ||
    one.vms - other.vms ||
    (one.activeVms ?? 0) - (other.activeVms ?? 0) ||
    byRank(one, other) ||
    byRoundTrip(one, other) ||
    (one.node < other.node ? -1 : 1)
}

/**
 * Returns the order of nodes by a VM's `selection`, as far as it is worth a move. Round trips and
 * trust scores change too often for that.
 *
 * @param peers - the VM's other hosts
 */
export function lastingOrderOf(
  { selection }: HostRequest = {},
  peers: readonly HostCandidate[] = [],
): HostOrder {
  if (selection === 'trust') return byRank
  const near = ({ zone }: HostCandidate): number => peers.filter((one) => one.zone === zone).length
  return (one, other) => (selection === 'spread' ? near(one) - near(other) : 0)
}

/** Returns the standby that suits the VM's rules best, or the first of equal ones. */
export function bestStandby(
  standbys: readonly NodeId[],
  candidates: readonly HostCandidate[],
): NodeId | undefined {
  const verdictOf = (node: NodeId): RuleVerdict => candidates.find((one) => one.node === node) ?? {}
  return standbys.toSorted((one, other) => compareVerdicts(verdictOf(one), verdictOf(other)))[0]
}

/** Returns why a node cannot become a new host of the VM, apart from memory. */
export function whyNotNew(candidate: HostCandidate): string | undefined {
  const { node, unfit = candidate.unmet, rank, isDemoted, isDrained } = candidate
  if (unfit !== undefined) return unfit
  if (rank === 'barred') return `it is barred: see mycelium trust ${node}`
  if (isDrained) return `it is drained: see mycelium resume ${node}`
  return isDemoted ? `it is demoted: see mycelium node promote ${node}` : undefined
}

/** Returns true unless the node is known to lack the memory for a guest. */
export function hasRoom(
  { freeMebibytes = Infinity, isShort }: HostCandidate,
  guest: GuestSize,
  role: HostRole,
): boolean {
  return !isShort && freeMebibytes >= memoryFor(guest, role)
}

/** Returns the MiB that a node can give to a new guest. */
export function roomOn({
  freeMebibytes = 0,
  isShort,
}: Pick<HostCandidate, 'freeMebibytes' | 'isShort'>): number {
  return isShort ? 0 : Math.max(0, freeMebibytes)
}

/** Returns a remark in parentheses if more than reservations limit a node's room. */
export function whyLittleRoom(host: HostCandidate): string {
  const { isShort, keptMebibytes, othersMebibytes } = host
  const causes = [
    ...(isShort ? ['it is short of memory'] : []),
    ...(keptMebibytes !== undefined && othersMebibytes
      ? [`other programs use ${othersMebibytes} MiB`]
      : []),
  ]
  return causes.length > 0 ? ` (${causes.join(', and ')})` : ''
}

/** Returns a message that compares the memory a VM needs with what the nodes have free. */
export function describeLack({
  backups: standbyCount,
  candidates,
  ...guest
}: GuestSize & Pick<VmHostsPlan, 'backups' | 'candidates'>): string {
  const needs = [`${memoryFor(guest, 'active')} MiB on the node that runs it`]
  if (standbyCount > 0) needs.push(`${memoryFor(guest, 'backup')} MiB on each standby`)
  const free = candidates
    .toSorted((one, other) => roomOn(other) - roomOn(one))
    .map((host) => `${roomOn(host)} MiB on ${host.node}${whyLittleRoom(host)}`)
  const others = free.length > NAMED_MAX ? [`less on ${free.length - NAMED_MAX} more`] : []
  return (
    `a guest with ${guest.memoryMebibytes} MiB needs ${needs.join(' and ')}; there are ` +
    [...free.slice(0, NAMED_MAX), ...others].join(', ')
  )
}
