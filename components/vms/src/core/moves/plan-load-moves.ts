/**
 * Plans the moves that relieve busy machines (ADR 136). Each move lowers a busy machine's share of
 * a resource, and leaves its target well below that share. So under a steady load the moves end.
 */
import {
  compareVerdicts,
  type Move,
  type MovePlan,
  type PlannedMove,
} from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { Loads, MachineLoad } from '../load/machine-load.ts'
import { type HostCandidate, whyNotNew } from '../placement/plan-vm-hosts.ts'
import { describeMove, planVmMoves, whyNotMoved } from './plan-vm-moves.ts'
import { type SurveyedVm, VmLayout } from '../placement/vm-layout.ts'

/** Memory comes first, because a lack of it ends programs, and a lack of CPU time slows them. */
const RESOURCES = ['memory', 'cpu'] as const
type Resource = (typeof RESOURCES)[number]
/** A figure for each resource. Amounts are in MiB and in thousandths of a core. */
export type Figures = Readonly<Record<Resource, number>>

/** The shares from which a machine is full. */
export const FULL: Figures = { memory: 0.9, cpu: 0.8 }
/** The shares from which a machine is relieved on request. */
const BUSY: Figures = { ...FULL, cpu: 0.5 }
/** How far a target's share must stay below that of its source. Noise must not reach this. */
const MARGIN = 0.15
/** The least amounts that are worth a move. */
const RELIEF_MIN: Figures = { memory: 128, cpu: 100 }
/** How much lower the peak must be to justify a new host, which needs a full copy. */
const COPY_COST = 0.05
/** The most guests of a machine whose stay is explained. */
const EXPLAINED_MAX = 3
const NOUNS = { memory: 'memory', cpu: 'CPU time' } as const

export interface LoadPolicy<Vm> {
  /** The shares from which a machine is relieved. */
  readonly from: Figures
  readonly allows: (vm: Vm, move: Move) => boolean
}

/** A busy resource of a machine. */
interface HotSpot {
  readonly node: NodeId
  readonly resource: Resource
  readonly share: number
}

interface Option<Vm> {
  readonly vm: Vm
  readonly move: Move
  /** What the source loses, and the target gains. */
  readonly amounts: Figures
  /** The share that the target then has of the busy resource. */
  readonly targetShare: number
  /** The lower, the better. */
  readonly cost: number
}

/** Returns a machine's shares in use, or undefined while its CPU time is not known. */
export function sharesOf(load: MachineLoad | undefined): Figures | undefined {
  if (load?.wantedMilliCores === undefined) return undefined
  return inShares({ memory: load.usedMebibytes, cpu: load.wantedMilliCores }, load)
}

function inShares({ memory, cpu }: Figures, { memoryMebibytes, cores }: MachineLoad): Figures {
  return { memory: memory / memoryMebibytes, cpu: cpu / (1_000 * cores) }
}

/** Relieves the busiest machine for as long as a move helps. Each VM moves at most once. */
export function planLoadMoves<Vm extends SurveyedVm>(
  vms: readonly Vm[],
  loads: Loads,
  policy: LoadPolicy<Vm> = { from: BUSY, allows: () => true },
): MovePlan {
  const planner = new LoadPlanner(vms, loads, policy)
  const moves: PlannedMove[] = []
  for (let move = planner.next(); move; move = planner.next()) moves.push(move)
  const nodes = new Set(vms.flatMap(({ candidates }) => candidates.map(({ node }) => node)))
  const unknown = [...nodes].filter((node) => sharesOf(loads.get(node)) === undefined)
  const stuck = planner.hotSpots().filter(({ node, resource, share }) => {
    const hasGuests = loads.get(node)?.guests.some(({ isActive }) => isActive)
    return hasGuests && share >= FULL[resource] && moves.every(({ from }) => from !== node)
  })
  return {
    moves,
    obstacles: [
      ...stuck.map(
        (spot) => `${describeSpot(spot)}, but no move would relieve it.${planner.explain(spot)}`,
      ),
      ...unknown.map((node) =>
        loads.has(node)
          ? `${node} is left out: it measures for a minute after it starts or its guests change.`
          : `${node} is left out: it runs an older release, or does not answer.`,
      ),
    ],
  }
}

/** Programs that wait for a CPU can want more than all of it. */
const percent = (share: number): string => `${Math.round(100 * Math.min(1, share))} %`

function describeSpot({ node, resource, share }: HotSpot): string {
  return `${node} needs ${percent(share)} of its ${NOUNS[resource]}`
}

class LoadPlanner<Vm extends SurveyedVm> {
  readonly #loads: Loads
  readonly #policy: LoadPolicy<Vm>
  readonly #layout: VmLayout<Vm>
  readonly #unmoved: Set<Vm>
  /** A relieved machine is no target, since programs that had to wait may take what was freed. */
  readonly #relieved = new Set<NodeId>()
  /** The shares after the moves so far, of the machines whose load is known. */
  readonly #shares = new Map<NodeId, Figures>()

  constructor(vms: readonly Vm[], loads: Loads, policy: LoadPolicy<Vm>) {
    this.#loads = loads
    this.#policy = policy
    this.#layout = new VmLayout(vms)
    this.#unmoved = new Set(vms)
    for (const [node, load] of loads) {
      const shares = sharesOf(load)
      if (shares) this.#shares.set(node, shares)
    }
  }

  /** Returns the busy resources, the most urgent first. */
  hotSpots(): HotSpot[] {
    return RESOURCES.flatMap((resource) =>
      [...this.#shares]
        .map(([node, shares]) => ({ node, resource, share: shares[resource] }))
        .filter(({ share }) => share >= this.#policy.from[resource])
        .sort((one, other) => other.share - one.share),
    )
  }

  /** Chooses the next move, and assumes from then on that it has been made. */
  next(): PlannedMove | undefined {
    for (const spot of this.hotSpots()) {
      const reboots = ({ vm, move }: Option<Vm>): number =>
        Number(move.kind === 'guest' && vm.survive === 'disk')
      const [best] = [...this.#unmoved]
        .flatMap((vm) => this.#optionsOf(vm, spot))
        .filter((option) => typeof option !== 'string')
        .sort((one, other) => reboots(one) - reboots(other) || one.cost - other.cost)
      if (best === undefined) continue
      this.#assume(best)
      const then = `${best.move.to} will then need ${percent(best.targetShare)}`
      return describeMove(best.vm, best.move, `${describeSpot(spot)}, and ${then}`)
    }
    return undefined
  }

  /** Returns a sentence for each of the first guests on the machine, which says why it stays. */
  explain(spot: HotSpot): string {
    const guests = [...this.#unmoved].filter(({ active }) => active === spot.node)
    const sentences = guests.slice(0, EXPLAINED_MAX).map((vm) => {
      const reasons = new Set(this.#optionsOf(vm, spot).filter((one) => typeof one === 'string'))
      return ` ${vm.name} stays: ${[...reasons].join('; ') || 'no other machine hosts VMs'}.`
    })
    return sentences.join('')
  }

  /** Returns for each other machine the move to it, or the reason against that. */
  #optionsOf(vm: Vm, { node: from, resource, share }: HotSpot): (Option<Vm> | string)[] {
    if (!vm.hosts.includes(from)) return []
    // A standby frees little, and its move is a full copy.
    if (from !== vm.active && share < FULL[resource]) return []
    const candidates = this.#layout.candidatesOf(vm)
    const others = candidates.filter(({ node }) => node !== from)
    return others.map(({ node: to }) => {
      const move = { kind: from === vm.active ? 'guest' : 'standby', name: vm.name, from, to }
      if (this.#relieved.has(to)) return `${to} is busy itself`
      const amounts = this.#shares.has(to) ? this.#amountsOf(vm, move) : undefined
      if (amounts === undefined) return `its cost on ${to} is not measured yet`
      if (amounts[resource] < RELIEF_MIN[resource])
        return `its move would free too little ${NOUNS[resource]}`
      const [source, target] = [this.#after(from, amounts, -1), this.#after(to, amounts, 1)]
      const other = resource === 'cpu' ? 'memory' : 'cpu'
      if (target[resource] > share - MARGIN) return `${to} has too little ${NOUNS[resource]} left`
      if (target[other] >= FULL[other]) return `${to} has too little ${NOUNS[other]} left`
      const refusal = whyNotPermitted({ ...vm, candidates }, move)
      if (refusal !== undefined) return refusal
      if (!this.#policy.allows(vm, move)) return 'it does not move by itself now'
      const peak = Math.max(source[resource], target[resource])
      const cost = peak + (vm.hosts.includes(to) ? 0 : COPY_COST)
      return { vm, move, amounts, cost, targetShare: target[resource] }
    })
  }

  /** A guest that moves to its standby leaves a standby behind, so only the difference moves. */
  #amountsOf(vm: Vm, { from, to }: Move): Figures | undefined {
    const leaving = this.#costOn(from, vm)
    const present = vm.hosts.includes(to) ? this.#costOn(to, vm) : { memory: 0, cpu: 0 }
    if (leaving === undefined || present === undefined) return undefined
    const moved = (resource: Resource): number => Math.max(0, leaving[resource] - present[resource])
    return { memory: moved('memory'), cpu: moved('cpu') }
  }

  #costOn(node: NodeId, { name, active }: Vm): Figures | undefined {
    const guest = this.#loads.get(node)?.guests.find((one) => one.name === name)
    // The guest may have failed over between the report and the survey.
    if (guest?.wantedMilliCores === undefined || guest.isActive !== (node === active))
      return undefined
    return { memory: guest.usedMebibytes, cpu: guest.wantedMilliCores }
  }

  #after(node: NodeId, amounts: Figures, sign: 1 | -1): Figures {
    const [now, moved] = [this.#shares.get(node)!, inShares(amounts, this.#loads.get(node)!)]
    return { memory: now.memory + sign * moved.memory, cpu: now.cpu + sign * moved.cpu }
  }

  #assume({ vm, move, amounts }: Option<Vm>): void {
    const { from, to } = move
    this.#shares.set(from, this.#after(from, amounts, -1))
    this.#shares.set(to, this.#after(to, amounts, 1))
    this.#unmoved.delete(vm)
    this.#relieved.add(from)
    this.#layout.set(afterMove(vm, move))
  }
}

function afterMove<Vm extends SurveyedVm>(vm: Vm, { kind, from, to }: Move): Vm {
  const isNew = !vm.hosts.includes(to)
  const hosts = vm.hosts.map((node) => (isNew && node === from ? to : node))
  const active = kind === 'guest' ? to : vm.active
  return { ...vm, hosts, active, standbys: hosts.filter((node) => node !== active) }
}

/** Says why a move is impossible, does not suit the VM's rules, or would be undone by them. */
function whyNotPermitted(vm: SurveyedVm, move: Move): string | undefined {
  const impossible = whyNotMoved(vm, move)
  if (impossible !== undefined) return impossible
  const { hosts, candidates } = vm
  const hostOf = (node: NodeId): HostCandidate => candidates.find((one) => one.node === node)!
  const [from, to] = [hostOf(move.from), hostOf(move.to)]
  const unable = whyNotNew(to) ?? to.failure
  if (unable !== undefined) return `${to.node} cannot host it: ${unable}`
  const byRules = `its rules keep it from ${to.node}`
  if (compareVerdicts(to, from) > 0) return byRules
  // Load is no reason to change the distance to clients, or the sites that may fail.
  if (to.siting?.site !== from.siting?.site) return `${to.node} is in another site`
  // A VM that lacks a standby needs the next suitable machine in addition.
  const isNew = !hosts.includes(to.node)
  if (isNew && hosts.length <= vm.backups) return 'it lacks a standby'
  if (isNew && to.rivals > 0) return byRules
  const { moves } = planVmMoves([afterMove(vm, move)])
  return moves.some((next) => next.from === to.node) ? byRules : undefined
}
