/**
 * Simulates placement under changing loads, with the real meter, planners and balancer. Machines
 * fail and return, the leader changes, guests are added, and one machine may report no load.
 *
 * Safety: an automatic move takes a replicated guest from a machine that has long been full, while
 * all guests are protected. It never follows another of the same VM within an hour, and never
 * returns a VM. Every move lowers the peak of its two machines, fits, and is not undone by a plan
 * by the rules. Liveness: under a steady load, `rebalance --load` soon has nothing left to do, and
 * no machine is then far busier than it need be.
 */
import assert from 'node:assert/strict'
import type { Move } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { CpuMeter, type GuestCounters } from '../src/core/load/cpu-meter.ts'
import { type Departures, LoadBalancer, withDeparture } from '../src/core/moves/load-balancer.ts'
import { type Loads, type MachineLoad, usedShareOf } from '../src/core/load/machine-load.ts'
import { planLoadMoves } from '../src/core/moves/plan-load-moves.ts'
import { planVmHosts } from '../src/core/placement/plan-vm-hosts.ts'
import { planVmMoves } from '../src/core/moves/plan-vm-moves.ts'
import { memoryTaken } from '../src/core/memory/vm-memory.ts'
import { ids, surveyed, type VmSketch } from '../test/core/placement/layout-kit.ts'

export const name = 'placement'

const MINUTE_MS = 60_000
const CHANGING_MINUTES = 360
/** How often `rebalance --load` may find further moves under a steady load. */
const ROUNDS_MAX = 8
const GUEST_MEBIBYTES = 1_024
const GUESTS_MAX = 10

interface Machine {
  readonly node: NodeId
  readonly cores: number
  readonly mebibytes: number
  /** True if it runs a release that reports no load. */
  readonly isOld: boolean
  isUp: boolean
  /** What other programs take, in thousandths of a core and in MiB. */
  other: { cpu: number; memory: number }
  meter: CpuMeter
  busyMs: number
  counters: Map<string, GuestCounters>
  /** For how many minutes it has been full, or nearly so. */
  fullMinutes: number
}

interface Guest extends Pick<VmSketch, 'name' | 'survive' | 'rules' | 'apartFrom'> {
  /** The first one runs it. */
  hosts: NodeId[]
  /** The minute from which its standby is in sync. */
  syncedAt: number
  cpu: number
  memory: number
  leftAt?: Departures
  /** Its automatic moves. */
  readonly moves: { readonly from: NodeId; readonly minute: number }[]
}

class Site {
  readonly #world: World
  readonly #machines: Machine[]
  readonly #guests: Guest[] = []
  #balancer = new LoadBalancer()
  #minute = 0
  /** The last minute in which the load changed by more than noise. */
  #changedAt = 0

  constructor(world: World) {
    this.#world = world
    const nodes = ids('abcd'.slice(0, 2 + this.#below(3)))
    this.#machines = nodes.map((node) => ({
      ...{ node, cores: 2 + 2 * this.#below(2), mebibytes: 8_192 * (1 + this.#below(2)) },
      ...{
        isOld: node === 'd' && this.#below(2) === 0,
        isUp: true,
        other: { cpu: 0, memory: 500 },
      },
      ...{ meter: new CpuMeter(), busyMs: 0, counters: new Map(), fullMinutes: 0 },
    }))
  }

  /** Passes a minute in which anything may change, and the balancer may move a guest. */
  step(): void {
    const choice = this.#below(60)
    if (choice < 2 || this.#guests.length < 3) this.#addGuest()
    else if (choice < 6) this.#changeLoad()
    else if (choice === 6 && this.#below(3) === 0) this.#failOrReturn()
    else if (choice === 7) this.#balancer = new LoadBalancer()
    this.#pass()
    const now = this.#minute * MINUTE_MS
    if (!this.#balancer.observe(this.#loads(), now)) return
    const move = this.#balancer.choose(this.#survey(), now)
    if (move) this.#moveAutomatically(move)
  }

  /** Repeats `rebalance --load`, also at once, until it has nothing left to do. */
  settle(): void {
    if (this.#machines.some(({ isUp }) => !isUp)) this.#failOrReturn()
    const rebalance = (): number => {
      const { moves } = planLoadMoves(this.#survey(), this.#loads())
      for (const move of moves) this.#move(move)
      return moves.length
    }
    for (let round = 0, quiet = 0; quiet < 3;) {
      for (let minute = 0; minute < 4; minute++) this.#pass()
      if (rebalance() === 0) quiet++
      else {
        assert(++round <= ROUNDS_MAX, 'the moves do not end under a steady load')
        for (const guest of this.#guests) guest.syncedAt = 0
        rebalance()
        this.#world.coverage.hit('a move on request')
        quiet = 0
      }
    }
    this.#checkRelieved()
  }

  #below(bound: number): number {
    return this.#world.random.below(bound)
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!
  }

  #machineOf(node: NodeId): Machine {
    return this.#machines.find((one) => one.node === node)!
  }

  // ---- what happens

  #addGuest(): void {
    if (this.#guests.length === GUESTS_MAX) return
    const kind = this.#below(8)
    const guest: Guest = {
      ...{ name: `vm${this.#guests.length}`, hosts: [], syncedAt: this.#minute + 2, moves: [] },
      ...{ cpu: this.#below(1_000), memory: 300 + this.#below(700) },
      ...(kind === 0 && { survive: 'disk' }),
      ...(kind === 1 && { rules: { prefer: [this.#pick(this.#machines).node] } }),
      ...(kind === 2 && { apartFrom: ['vm0'] }),
    }
    guest.hosts = this.#plan(guest, this.#loads())
    if (guest.hosts.length < 2) return
    this.#guests.push(guest)
    this.#changedAt = this.#minute
    if (this.#machineOf(guest.hosts[0]!).isOld)
      this.#world.coverage.hit('an old machine got a guest')
  }

  #changeLoad(): void {
    this.#changedAt = this.#minute
    const machine = this.#pick(this.#machines)
    const kind = this.#below(6)
    if (kind === 0) machine.other.cpu = this.#below(600 * machine.cores)
    else if (kind === 1) machine.other.memory = this.#below(0.75 * machine.mebibytes)
    else this.#pick(this.#guests).cpu = this.#pick([10, 300, 1_000, 1_000, 1_900])
  }

  #failOrReturn(): void {
    this.#changedAt = this.#minute
    const machine = this.#machines.find(({ isUp }) => !isUp) ?? this.#pick(this.#machines)
    Object.assign(machine, { isUp: !machine.isUp, meter: new CpuMeter(), fullMinutes: 0 })
    if (machine.isUp) this.#world.coverage.hit('a machine returned')
    for (const guest of this.#guests) {
      const remaining = guest.hosts.filter((node) => this.#machineOf(node).isUp)
      if (remaining.length === 2) continue
      // A guest without a standby waits for its machine.
      if (remaining.length > 0) guest.hosts = remaining
      if (remaining.length > 0) guest.hosts = this.#plan(guest, new Map())
      guest.syncedAt = this.#minute + 1 + this.#below(8)
    }
  }

  #plan(guest: Guest, loads: Loads): NodeId[] {
    const vm = this.#survey([...this.#guests.filter((one) => one !== guest), guest]).at(-1)!
    const candidates = vm.candidates.map((one) => {
      return { ...one, usedShare: usedShareOf(loads.get(one.node)) }
    })
    return [...planVmHosts({ ...vm, candidates, lost: new Set() })]
  }

  // ---- what the machines do and report

  #guestsOn({ node }: Machine): Guest[] {
    return this.#guests.filter(({ hosts }) => hosts.includes(node))
  }

  #costOn({ node }: Machine, { hosts, cpu, memory, survive }: Guest) {
    const isActive = hosts[0] === node
    const identity = `${isActive}`
    if (isActive) return { isActive, identity, cpu, memory }
    return { isActive, identity, cpu: survive ? 0 : cpu / 10, memory: survive ? 50 : 0.8 * memory }
  }

  /** Returns the true shares. Guests that get less CPU time than they want wait for the rest. */
  #sharesOf(machine: Machine): { cpu: number; memory: number } {
    const costs = this.#guestsOn(machine).map((guest) => this.#costOn(machine, guest))
    const sum = (of: 'cpu' | 'memory'): number => costs.reduce((all, one) => all + one[of], 0)
    const served = Math.min(1, (1_000 * machine.cores) / (sum('cpu') + machine.other.cpu))
    return {
      cpu: (sum('cpu') + served * machine.other.cpu) / (1_000 * machine.cores),
      memory: (sum('memory') + machine.other.memory) / machine.mebibytes,
    }
  }

  #pass(): void {
    const at = ++this.#minute * MINUTE_MS
    for (const machine of this.#machines.filter(({ isUp }) => isUp)) {
      const wants = this.#guestsOn(machine).map((guest) => {
        const { identity, cpu } = this.#costOn(machine, guest)
        const noise = 0.97 + this.#below(61) / 1_000
        return { name: guest.name, identity, ms: (noise * cpu * MINUTE_MS) / 1_000 }
      })
      const allMs = wants.reduce((sum, { ms }) => sum + ms, (machine.other.cpu * MINUTE_MS) / 1_000)
      const served = Math.min(1, (machine.cores * MINUTE_MS) / allMs)
      const counters = wants.map(({ name, identity, ms }): [string, GuestCounters] => {
        const { usedMs = 0, waitedMs = 0 } = machine.counters.get(name) ?? {}
        return [
          name,
          { identity, usedMs: usedMs + served * ms, waitedMs: waitedMs + (1 - served) * ms },
        ]
      })
      machine.counters = new Map(counters)
      machine.busyMs += served * allMs
      const ticks = { allTicks: machine.cores * at, busyTicks: machine.busyMs }
      machine.meter.add({ at, ...ticks, guests: machine.counters })
      const { cpu, memory } = this.#sharesOf(machine)
      machine.fullMinutes = cpu >= 0.75 || memory >= 0.85 ? machine.fullMinutes + 1 : 0
    }
  }

  #loads(): Loads {
    const reporting = this.#machines.filter(({ isUp, isOld }) => isUp && !isOld)
    return new Map(reporting.map((machine) => [machine.node, this.#loadOf(machine)]))
  }

  #loadOf(machine: Machine): MachineLoad {
    const { cores, mebibytes, meter } = machine
    const all = this.#guestsOn(machine).map((one) => ({ ...one, ...this.#costOn(machine, one) }))
    return {
      ...{ cores, memoryMebibytes: mebibytes },
      usedMebibytes: this.#sharesOf(machine).memory * mebibytes,
      ...meter.ofMachine(cores, new Map(all.map(({ name, identity }) => [name, identity]))),
      guests: all.map(({ name, isActive, memory, identity }) => ({
        ...{ name, isActive, usedMebibytes: memory },
        wantedMilliCores: meter.ofGuest(name, identity),
      })),
    }
  }

  #survey(guests: readonly Guest[] = this.#guests) {
    const up = this.#machines.filter(({ isUp }) => isUp)
    return surveyed(
      Object.fromEntries(up.map(({ node, mebibytes }) => [node, { mebibytes }])),
      guests.map(({ hosts, syncedAt, ...guest }) => ({
        ...{ ...guest, hosts: hosts.join(''), backups: 1, memoryMebibytes: GUEST_MEBIBYTES },
        ...(syncedAt > this.#minute && { standbys: [] }),
      })),
    )
  }

  // ---- moves, and their checks

  #moveAutomatically(move: Move): void {
    const guest = this.#guests.find(({ name }) => name === move.name)!
    const minute = this.#minute
    const isProtected = ({ hosts, syncedAt }: Guest): boolean =>
      hosts.length > 1 && syncedAt <= minute
    assert(this.#guests.every(isProtected), `${move.name} moves while a guest is unprotected`)
    assert(guest.survive === undefined, `${move.name} moves, although its memory is not replicated`)
    assert(this.#machineOf(move.from).fullMinutes > 3, `${move.name} moves because of a burst`)
    for (const earlier of guest.moves) {
      assert(earlier.from !== move.to, `${move.name} returns to ${move.to}`)
      assert(minute - earlier.minute >= 60, `${move.name} moves twice within an hour`)
    }
    guest.moves.push({ from: move.from, minute })
    guest.leftAt = withDeparture(guest, move, minute * MINUTE_MS)
    this.#move(move)
    this.#world.coverage.hit('an automatic move')
  }

  #move({ kind, name, from, to }: Move): void {
    const guest = this.#guests.find((one) => one.name === name)!
    const [source, target] = [this.#machineOf(from), this.#machineOf(to)]
    const before = this.#sharesOf(source)
    const isNew = !guest.hosts.includes(to)
    guest.hosts = isNew
      ? guest.hosts.map((node) => (node === from ? to : node))
      : guest.hosts.toReversed()
    this.#world.trace.add(`${this.#minute}: ${kind} ${name} ${from} ${to}`)
    this.#world.coverage.hit(`a ${kind} moved to ${isNew ? 'a new host' : 'its standby'}`)
    assert(!target.isOld, `${name} moves to a machine whose load is unknown`)
    assert(memoryTaken(to, this.#survey()) <= target.mebibytes, `${name} overfills ${to}`)
    // A misplaced rival may still displace it, when the rules move that one.
    const isUndone = planVmMoves(this.#survey().filter((one) => one.name === name)).moves.some(
      (one) => one.name === name && one.kind === kind && one.from === to && one.to === from,
    )
    assert(!isUndone, `the rules would undo the move of ${name}`)
    const after = this.#sharesOf(target)
    const helps =
      after.cpu < before.cpu - 0.03 || (before.memory >= 0.9 && after.memory < before.memory)
    assert(
      helps || this.#minute - this.#changedAt < 2,
      `${name} only shifts the load: ${JSON.stringify({ before, after })}`,
    )
    guest.syncedAt = this.#minute + 1
  }

  /** Checks that no guest without rules could plainly relieve its machine by a swap of roles. */
  #checkRelieved(): void {
    for (const guest of this.#guests) {
      const [source, target] = guest.hosts.map((node) => this.#machineOf(node))
      if (!source || !target || source.isOld || target.isOld || guest.rules) continue
      if (guest.apartFrom || guest.name === 'vm0' || guest.cpu < 300) continue
      const before = this.#sharesOf(source)
      guest.hosts.reverse()
      const after = this.#sharesOf(target)
      const fits = memoryTaken(target.node, this.#survey()) <= target.mebibytes
      guest.hosts.reverse()
      const helps = before.cpu > 0.6 && after.cpu < Math.min(0.7, before.cpu - 0.3)
      assert(!(helps && fits && after.memory < 0.85), `${guest.name} stays on a busy machine`)
    }
  }
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const site = new Site(world)
  for (let minute = 0; minute < CHANGING_MINUTES; minute++) site.step()
  site.settle()
  return world.result()
}
