/** Decides which move for load is made without a command, and when (ADR 136). */
import type { Move, PlannedMove } from '@mycelium/component/core'
import type { MonotonicMs, NodeId, UnixMs } from '@mycelium/interface'
import type { Loads } from '../load/machine-load.ts'
import { FULL, planLoadMoves, sharesOf } from './plan-load-moves.ts'
import { isSteady } from './plan-vm-moves.ts'
import type { SurveyedVm } from '../placement/vm-layout.ts'

/** The time between two calls of {@link LoadBalancer.observe}. */
export const OBSERVE_MS = 60_000
/** How long a machine must be full before it is relieved, so that a burst moves nothing. */
const FULL_MS_MIN = 3 * 60_000
/** How long a VM stays where it is after a move. */
const REST_MS = 3_600_000
/** How long a VM stays away from a machine that it has left. It spans daily and weekly cycles. */
const AWAY_MS = 8 * 86_400_000

/** When a VM was last moved away from each machine for load. */
export type Departures = Readonly<Record<string, UnixMs>>

export interface BalancedVm extends SurveyedVm {
  readonly leftAt?: Departures | undefined
  /** It is set while an upgrade replaces the VM's host processes. */
  readonly renewal?: object | undefined
}

export class LoadBalancer {
  #loads: Loads = new Map()
  #fullSince = new Map<NodeId, MonotonicMs>()
  #due: readonly NodeId[] = []

  /** Takes the latest reports. Returns true if a machine has been full for long enough. */
  observe(loads: Loads, now: MonotonicMs): boolean {
    const full = [...loads].filter(([, load]) => {
      const shares = sharesOf(load)
      return shares !== undefined && (shares.cpu >= FULL.cpu || shares.memory >= FULL.memory)
    })
    this.#loads = loads
    this.#fullSince = new Map(full.map(([node]) => [node, this.#fullSince.get(node) ?? now]))
    this.#due = [...this.#fullSince].flatMap(([node, at]) => (now - at >= FULL_MS_MIN ? node : []))
    return this.#due.length > 0
  }

  /** The machines that are full, but have not been observed as full for long enough. */
  get measured(): NodeId[] {
    return [...this.#fullSince.keys()].filter((node) => !this.#due.includes(node))
  }

  /** Returns the move to make now, if any. Store {@link withDeparture} before it begins. */
  choose(vms: readonly BalancedVm[], unixMs: UnixMs): PlannedMove | undefined {
    if (!vms.every(isProtected)) return undefined
    const allows = ({ survive = 'memory', backups, leftAt = {} }: BalancedVm, move: Move) =>
      this.#due.includes(move.from) &&
      survive === 'memory' &&
      backups > 0 &&
      Object.keys(within(REST_MS, leftAt, unixMs)).length === 0 &&
      !(move.to in within(AWAY_MS, leftAt, unixMs))
    return planLoadMoves(vms, this.#loads, { from: FULL, allows }).moves[0]
  }
}

/** Returns a VM's departures with that of a move, and without those that no longer matter. */
export function withDeparture(
  { leftAt = {} }: Pick<BalancedVm, 'leftAt'>,
  { from }: Move,
  unixMs: UnixMs,
): Departures {
  return { ...within(AWAY_MS, leftAt, unixMs), [from]: Math.floor(unixMs) }
}

/** A time far in the future is that of a wrong clock, and must not hold a VM forever. */
function within(ms: number, departures: Departures, unixMs: UnixMs): Departures {
  const recent = Object.entries(departures).filter(([, at]) => Math.abs(unixMs - at) < ms)
  return Object.fromEntries(recent)
}

function isProtected(vm: BalancedVm): boolean {
  return vm.isStopped === true || (isSteady(vm) && vm.hosts.length > vm.backups && !vm.renewal)
}
