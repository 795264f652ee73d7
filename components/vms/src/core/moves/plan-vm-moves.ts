/** Plans the moves that bring VMs in line with their rules, `apartFrom` and tuning. */
import {
  compareVerdicts,
  type Move,
  type MovePlan,
  type PlannedMove,
} from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { VM_MOVES } from '../../constants.ts'
import {
  guestFirst,
  hasRoom,
  type HostCandidate,
  lastingOrderOf,
  planVmHosts,
  whyNotNew,
} from '../placement/plan-vm-hosts.ts'
import { type SurveyedVm, VmLayout } from '../placement/vm-layout.ts'
import { orderBySite, siteDelayOf } from '../placement/vm-sites.ts'

const OTHER_DOMAIN = 'that is in another trust domain'

/** Returns true if the VM runs, and all its hosts are reachable and in sync. */
export function isSteady({
  active,
  hosts,
  backups: standbyCount,
  standbys,
  candidates,
  isChanging,
}: SurveyedVm): boolean {
  if (isChanging) return false
  const isWell = (node: NodeId): boolean =>
    (node === active || standbys.includes(node)) && candidates.some((one) => one.node === node)
  return (
    hosts.length <= standbyCount + 1 && hosts.some((node) => node === active) && hosts.every(isWell)
  )
}

/** Plans for each VM in turn. Only a strictly better machine causes a move, so moves end. */
export function planVmMoves(vms: readonly SurveyedVm[]): MovePlan {
  const layout = new VmLayout(vms)
  const plans = vms.map((vm) => {
    const candidates = layout.candidatesOf(vm)
    const { moves, after } = isSteady(vm) ? movesOf(vm, candidates) : { moves: [], after: vm }
    layout.set(after)
    const broken = candidates.filter(({ node, unmet }) => unmet && after.hosts.includes(node))
    return { moves, obstacles: broken.map((host) => obstacleOf(after, host, isSteady(vm))) }
  })
  return {
    moves: plans.flatMap(({ moves }) => moves),
    obstacles: plans.flatMap(({ obstacles }) => obstacles),
  }
}

/** Returns why a move cannot be made now, if it cannot. */
export function whyNotMoved(vm: SurveyedVm, { kind, from, to }: Move): string | undefined {
  const { hosts, active, survive, candidates } = vm
  const isGuest = kind === 'guest'
  if (!isSteady(vm)) return 'it does not run with all its hosts in sync'
  const isNew = !hosts.includes(to)
  if (!hosts.includes(from) || isGuest !== (from === active) || to === from || !(isGuest || isNew))
    return 'its hosts have changed'
  if (isGuest && survive === 'restart') return 'it would lose its volumes'
  const target = candidates.find(({ node }) => node === to)
  if (target === undefined) return `${to} is unreachable, or hosts no VMs`
  if (!hasRoom(target, vm, isGuest ? 'active' : 'backup')) return `${to} lacks the memory`
  const why = isNew ? whyNotNew(target) : target.unmet
  return why && `${to} cannot host it: ${why}`
}

/** Orders hosts as `planVmHosts` does, but only by what the user has asked for. */
function compareHosts(
  one: HostCandidate,
  other: HostCandidate,
  peers: readonly HostCandidate[] = [],
): number {
  return (
    Number(one.unmet !== undefined) - Number(other.unmet !== undefined) ||
    orderBySite(peers)(one, other) ||
    one.rivals - other.rivals ||
    compareVerdicts(one, other)
  )
}

type Replacement = readonly [from: HostCandidate, to: HostCandidate]

/** Pairs the worst hosts with the best other nodes, as long as these are better. */
function replacementsOf(vm: SurveyedVm, candidates: readonly HostCandidate[]): Replacement[] {
  // A VM that lacks a standby gets the next suitable machine in addition.
  if (vm.hosts.length <= vm.backups) return []
  const byNode = (node: NodeId): HostCandidate[] => candidates.filter((one) => one.node === node)
  const isActive = ({ node }: HostCandidate): number => Number(node === vm.active)
  const worstFirst = vm.hosts
    .flatMap(byNode)
    .filter((host) => vm.survive !== 'restart' || !isActive(host))
    .sort((one, other) => compareHosts(other, one) || isActive(one) - isActive(other))
  const home = homeOf(vm, candidates)
  const pairs: Replacement[] = []
  for (const from of worstFirst) {
    const hosts = [...vm.hosts, ...pairs.map(([, to]) => to.node)]
    const leaving = [from, ...pairs.map(([left]) => left)]
    const rest = candidates.filter((one) => !leaving.includes(one))
    const peers = rest.filter(({ node }) => hosts.includes(node))
    const choose = (among: readonly HostCandidate[]): HostCandidate | undefined => {
      // The planner would keep to the site of the present guest.
      const free = among.map((one) => (home ? { ...one, siting: undefined } : one))
      const wider = { hosts, backups: hosts.length, lost: new Set<NodeId>(), candidates: free }
      return planVmHosts({ ...vm, ...wider })
        .filter((node) => !hosts.includes(node))
        .flatMap(byNode)[0]
    }
    const near = rest.filter(
      (one) => peers.includes(one) || one.siting?.site === home?.siting?.site,
    )
    const to = (home && choose(near)) ?? choose(rest)
    // The selection is that of standbys, so it is no reason to move the guest.
    const bySelection = lastingOrderOf(isActive(from) ? {} : vm.tuning, peers)
    const around = home ? [home, ...peers] : peers
    if (to && (compareHosts(to, from, around) || bySelection(to, from)) < 0) pairs.push([from, to])
  }
  return pairs
}

/**
 * Returns the node in whose site the hosts of a VM gather: the one that suits its guest best, which
 * among equals is the active host. Returns undefined unless the hosts are to stay in one site.
 */
function homeOf(vm: SurveyedVm, candidates: readonly HostCandidate[]): HostCandidate | undefined {
  const hosts = guestFirst(vm.hosts, { ...vm, candidates })
  const others = candidates.filter((one) => !hosts.includes(one) && whyNotNew(one) === undefined)
  const [best] = [...hosts, ...others]
    .filter((one) => one.node === vm.active || (vm.survive !== 'restart' && mayLead(one, vm)))
    .sort(compareVerdicts)
  // Only its site counts, and not its trust domain.
  return best?.siting?.policy === 'one' ? { ...best, domain: undefined } : undefined
}

/** Orders the moves of one VM so that its guest moves at most once. */
function movesOf(
  vm: SurveyedVm,
  candidates: readonly HostCandidate[],
): { readonly moves: PlannedMove[]; readonly after: SurveyedVm } {
  const active = candidates.find(({ node }) => node === vm.active)!
  const all = replacementsOf(vm, candidates)
  const staying = candidates.filter(
    (one) => vm.hosts.includes(one.node) && !all.some(([from]) => from === one),
  )
  const [leader = active] = [
    ...new Set([
      ...staying.filter((one) => one === active),
      ...staying,
      ...all.map(([, to]) => to),
    ]),
  ]
    .filter((one) => one === active || (vm.survive !== 'restart' && mayLead(one, vm)))
    .sort(compareVerdicts)
  // The active host stays if no other host has the memory to run the guest.
  const replacements = all.filter(([from]) => from !== leader)
  const own = replacements.find(([from]) => from === active)
  const guest = leader === active ? [] : [moveByRules('guest', vm, [active, leader])]
  // A guest that goes straight to the replacement of its host makes that replacement too.
  const rest = replacements.filter((one) => one !== own || own[1] !== leader)
  const before = rest.filter((one) => one !== own).map((one) => moveByRules('standby', vm, one))
  const later = rest.filter((one) => one === own).map((one) => moveByRules('standby', vm, one))
  const hosts = vm.hosts.map(
    (node) => replacements.find(([from]) => from.node === node)?.[1].node ?? node,
  )
  return { moves: [...before, ...guest, ...later], after: { ...vm, hosts, active: leader.node } }
}

function mayLead(host: HostCandidate, vm: SurveyedVm): boolean {
  return host.unmet === undefined && !host.isDemoted && hasRoom(host, vm, 'active')
}

function moveByRules(
  kind: (typeof VM_MOVES)[number],
  vm: SurveyedVm,
  [from, to]: Replacement,
): PlannedMove {
  return describeMove(
    vm,
    { kind, name: vm.name, from: from.node, to: to.node },
    reasonOf(kind, vm, [from, to]),
  )
}

/** Returns the words that follow "because". */
function reasonOf(
  kind: (typeof VM_MOVES)[number],
  { tuning }: SurveyedVm,
  [from, to]: Replacement,
): string {
  if (from.unmet !== undefined) return `${from.node} does not meet its --require`
  if (to.rivals < from.rivals) return 'of --apart-from or a dedicated VM'
  if (compareVerdicts(to, from) < 0) return 'of its --prefer or --avoid'
  if (to.siting?.site !== from.siting?.site) {
    const isFollowing = kind === 'standby' && to.siting?.policy === 'one'
    return isFollowing ? 'that is in the site of its guest' : 'that is in another site'
  }
  return tuning?.selection ? 'of its selectionCriteria' : OTHER_DOMAIN
}

/** @param why - the words that follow "because" */
export function describeMove(vm: SurveyedVm, move: Move, why: string): PlannedMove {
  const { survive, backups: standbyCount, active, hosts, candidates } = vm
  const { kind, name, from, to } = move
  const what = kind === 'guest' ? `The VM ${name}` : `A standby of the VM ${name}`
  const gap = standbyCount > 0 ? ' Its standbys are then out of sync for a moment.' : ''
  const effect = kind === 'standby' ? '' : survive === 'disk' ? ' It boots again there.' : gap
  const [source, target] = guestFirst([from, to], { candidates })
  const isFar = source?.siting?.site !== target?.siting?.site
  const others = hosts.filter((node) => node !== from || hosts.includes(to))
  const after = [kind === 'guest' ? to : (active ?? to), ...others, to]
  const delay = isFar ? siteDelayOf({ survive, hosts: after }, candidates) : undefined
  const isBehind = survive === 'disk' && (isFar || why === OTHER_DOMAIN)
  const more = [delay && ` Then ${delay}.`, isBehind && ' The next rebalance moves its replica.']
  const message = `${what} moves from ${from} to ${to}, because ${why}.${effect}`
  return { ...move, message: message + more.filter(Boolean).join('') }
}

function obstacleOf(vm: SurveyedVm, { node }: HostCandidate, wasSteady: boolean): string {
  const { name, active, survive } = vm
  const why = !wasSteady
    ? `it ${active === undefined ? 'does not run' : 'has hosts that are not in sync'}`
    : node === active && survive === 'restart'
      ? `a move would lose its volumes. To accept that: mycelium vm migrate ${name}`
      : `no other machine can take it: see mycelium vm show ${name}`
  return `The VM ${name} stays on ${node} against its --require, because ${why}.`
}
