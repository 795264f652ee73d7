/**
 * Simulates the memory of guests with a ceiling on three machines, with the real ledgers and guest
 * cores. Containers grow and shrink, some without end. Messages are late, out of order or lost.
 * Daemons restart, and machines lose power.
 *
 * Safety: on each machine, what its guests could use now or after a takeover fits into its memory.
 * No guest that obeys its balloon is paused. Liveness: once all is quiet, every guest has what it
 * needs and its standbys, no claim is sent, and one more guest finds room.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { GuestGrant } from '../src/core/guest-grant.ts'
import type { MemoryClaim, MemoryGrant } from '../src/core/memory-claims.ts'
import { MemoryLedger } from '../src/core/memory-ledger.ts'
import { KEPT_MEBIBYTES, leastGrant, overheadOf } from '../src/core/vm-memory.ts'

export const name = 'grants'

const TICK_MS = 250
const FAULTY_TICKS = 1_200
const QUIET_TICKS = 1_000
const ANSWER_TICKS = 20
const SIZE = { memoryMebibytes: 1_024, memoryFloorMebibytes: 256 }
const IDLE_MEBIBYTES = 160
/** What a guest's kernel hides from its `MemTotal`. */
const KERNEL_MEBIBYTES = 56
/** What a guest's programs can allocate, and its balloon can move, in one tick. */
const RATE = { programs: 64, inflating: 16, deflating: 128 }

interface Machine {
  readonly node: NodeId
  readonly mebibytes: number
  isUp: boolean
  /** It is absent while the daemon restarts. */
  ledger: MemoryLedger | undefined
  inherited: ReadonlySet<Guest>
}

/** The part of a guest that a checkpoint holds. */
interface State {
  /** The RAM outside the balloon, and what the balloon was asked to leave. */
  readonly size: number
  readonly target: number
  readonly used: number
}

interface Guest {
  readonly id: string
  readonly hosts: readonly Machine[]
  active: Machine
  epoch: number
  grant: GuestGrant
  /** It is absent until it boots. */
  state: State | undefined
  asked: number | undefined
  demand: number
  /** The last checkpoint of each standby that is in sync. */
  readonly standbys: Map<Machine, State>
  inFlight: { readonly state: State; readonly at: number } | undefined
}

const inSyncOf = ({ standbys }: Guest): NodeId[] => [...standbys.keys()].map(({ node }) => node)
const reachOf = ({ size, target }: State): number => Math.max(size, target)

class Site {
  claimCount = 0
  isFaulty = true
  readonly #world: World
  readonly #machines: Machine[]
  readonly #guests: Guest[] = []
  #pending: { readonly tick: number; readonly run: () => void }[] = []
  #tick = 0

  constructor(world: World) {
    this.#world = world
    const count = 2 + this.#below(4)
    this.#machines = ['a', 'b', 'c'].slice(0, 2 + this.#below(2)).map((node) => ({
      ...{ node: node as NodeId, mebibytes: 1_280 + count * 440 + 256 * this.#below(4) },
      ...{ isUp: true, ledger: new MemoryLedger(node as NodeId), inherited: new Set<Guest>() },
    }))
    for (let index = 0; index < count; index++) this.#later(this.#below(200), () => this.addGuest())
  }

  get #now(): number {
    return this.#tick * TICK_MS
  }

  addGuest(): void {
    const hosts = this.#machines
    const active = hosts.filter(({ isUp }) => isUp).at(this.#below(2) - 1) as Machine
    this.#guests.push({
      ...{ id: `vm${this.#guests.length}`, hosts, active, epoch: 1, standbys: new Map() },
      ...{ grant: this.#grantFor(active, 1, true), demand: IDLE_MEBIBYTES },
      ...{ state: undefined, asked: undefined, inFlight: undefined },
    })
    for (const machine of this.#machines) this.#reconcile(machine)
  }

  step(): void {
    this.#tick++
    const due = this.#pending.filter(({ tick }) => tick <= this.#tick)
    this.#pending = this.#pending.filter(({ tick }) => tick > this.#tick)
    for (const { run } of due) run()
    if (this.isFaulty) this.#disturb()
    for (const guest of this.#guests) {
      this.#govern(guest)
      this.#run(guest)
      this.#replicate(guest)
    }
    if (this.#tick % 4 === 0) for (const machine of this.#machines) this.#review(machine)
    for (const machine of this.#machines) this.#checkFits(machine)
  }

  calm(): void {
    this.isFaulty = false
    for (const guest of this.#guests) guest.demand = IDLE_MEBIBYTES
  }

  checkSettled(): void {
    for (const { id, state, standbys, hosts } of this.#guests) {
      assert(state !== undefined, `${id} never boots`)
      assert(state.size >= 256, `${id} lacks what it needs`)
      assert(standbys.size === hosts.length - 1, `${id} lacks a standby`)
    }
  }

  #below(limit: number): number {
    return this.#world.random.below(limit)
  }

  #later(ticks: number, run: () => void): void {
    this.#pending.push({ tick: this.#tick + ticks, run })
  }

  /** Delivers a message soon, late or never. */
  #send(run: () => void): void {
    const fate = this.isFaulty ? this.#below(12) : 2
    if (fate > 0) this.#later(fate === 1 ? this.#below(3 * ANSWER_TICKS) : this.#below(2), run)
  }

  #grantFor({ node: self }: Machine, epoch: number, isBoot: boolean): GuestGrant {
    const sizes = { ceilingMebibytes: SIZE.memoryMebibytes, bootMebibytes: leastGrant(SIZE) }
    return new GuestGrant({ self, epoch: `${epoch}`, isBoot, ...sizes }, this.#now)
  }

  #reconcile({ ledger, inherited, mebibytes }: Machine): void {
    const role = 'backup'
    ledger?.setGuests(
      this.#guests.map((one) => ({ ...SIZE, id: one.id, role, isInherited: inherited.has(one) })),
    )
    ledger?.measured({
      memoryMebibytes: mebibytes,
      availableMebibytes: mebibytes,
      guests: new Map(),
    })
  }

  #disturb(): void {
    const guest = this.#guests[this.#below(40)]
    if (guest && this.#below(3) === 0) guest.demand = [160, 160, 450, 5_000][this.#below(4)] ?? 0
    const machine = this.#machines[this.#below(400)]
    if (machine === undefined || !this.#machines.every(({ isUp }) => isUp)) return
    if (this.#below(2) === 0) this.#restartDaemon(machine)
    else this.#cutPower(machine)
  }

  #restartDaemon(machine: Machine): void {
    this.#world.coverage.hit('a daemon restarted')
    machine.ledger = undefined
    this.#later(this.#below(40), () => {
      if (!machine.isUp || machine.ledger) return
      Object.assign(machine, {
        ledger: new MemoryLedger(machine.node),
        inherited: new Set(this.#guests),
      })
      this.#reconcile(machine)
    })
  }

  #cutPower(machine: Machine): void {
    Object.assign(machine, { isUp: false, ledger: undefined })
    for (const guest of this.#guests) {
      guest.standbys.delete(machine)
      guest.grant.lost(machine.node)
      if (guest.active !== machine) continue
      const [[active, state] = [this.#machines.find(({ isUp }) => isUp) as Machine]] =
        guest.standbys
      if (state) this.#world.coverage.hit('a takeover')
      const grant = this.#grantFor(active, ++guest.epoch, state === undefined)
      Object.assign(guest, { active, state, grant, asked: undefined, inFlight: undefined })
      guest.standbys.clear()
    }
    this.#later(20 + this.#below(200), () => {
      Object.assign(machine, {
        isUp: true,
        ledger: new MemoryLedger(machine.node),
        inherited: new Set(),
      })
      this.#reconcile(machine)
    })
  }

  /** Does what the guest's host process does. */
  #govern(guest: Guest): void {
    const { grant, state, standbys, demand } = guest
    // A guest whose demand is not met computes all the time.
    if (state) grant.sampled(state.used, state.used === demand ? 0 : this.#now, this.#now)
    if (state && standbys.size === 0) grant.checkpointed(this.#now)
    const claim = grant.claim(inSyncOf(guest), this.#now)
    if (claim) this.#ask(guest, claim)
    const { target } = grant
    if (target !== undefined) {
      if (target < (guest.asked ?? 0)) this.#world.coverage.hit('a grant shrank')
      if (target > (guest.asked ?? Infinity)) this.#world.coverage.hit('a grant grew')
      guest.asked = target
      guest.state = { size: target, used: IDLE_MEBIBYTES, ...state, target }
    }
    if (guest.state === undefined || !grant.isReadingDue(this.#now)) return
    const { size, used } = guest.state
    const figures = { total: size - KERNEL_MEBIBYTES, available: size - used }
    grant.read({ asked: target, size, guest: figures }, this.#now)
  }

  #ask(guest: Guest, claim: MemoryClaim): void {
    this.claimCount++
    const { grant, active, hosts } = guest
    const asked = hosts.filter(({ ledger }) => ledger && active.ledger)
    const answers = new Map<NodeId, MemoryGrant>()
    let missing = asked.length
    let isDone = false
    const finish = (): void => {
      if (isDone) return
      isDone = true
      const inSync = inSyncOf(guest)
      const reachable = hosts.flatMap(({ node, isUp }) => (isUp ? node : []))
      grant.answered(answers, { inSync, reachable }, this.#now)
    }
    for (const machine of asked) {
      const { ledger } = machine
      this.#send(() => {
        // A message does not outlive its connection.
        const answer = machine.ledger === ledger ? ledger?.claim(guest.id, claim) : undefined
        if (ledger?.isShort) this.#world.coverage.hit('a machine ran short')
        this.#send(() => {
          if (answer && machine.ledger === ledger) answers.set(machine.node, answer)
          if (--missing === 0) finish()
        })
      })
    }
    this.#later(asked.length > 0 ? ANSWER_TICKS : 1, finish)
  }

  #review({ ledger }: Machine): void {
    const outdated = ledger?.outdated() ?? []
    for (const guest of this.#guests) {
      if (outdated.includes(guest.id)) this.#send(() => guest.grant.review())
    }
  }

  /** Moves the balloon, and lets the programs allocate until the guest's OOM killer ends them. */
  #run(guest: Guest): void {
    if (guest.state === undefined) return
    assert(!guest.grant.isExceeded, `${guest.id} is paused`)
    const { target, ...before } = guest.state
    const goal = Math.max(target, Math.min(before.used, before.size))
    const size =
      before.size + Math.max(-RATE.inflating, Math.min(RATE.deflating, goal - before.size))
    const used = Math.min(guest.demand, before.used + RATE.programs)
    if (used > size) {
      this.#world.coverage.hit('a container was killed')
      guest.demand = IDLE_MEBIBYTES
    }
    guest.state = { size, target, used: Math.min(used, size) }
  }

  #replicate(guest: Guest): void {
    const { state, standbys, grant, inFlight } = guest
    if (state === undefined) return
    if (inFlight && this.#below(this.isFaulty ? 12 : 1) === 0) {
      for (const machine of standbys.keys()) standbys.set(machine, inFlight.state)
      grant.checkpointed(inFlight.at)
      guest.inFlight = undefined
    }
    if (guest.inFlight) return
    guest.inFlight = { state, at: this.#now }
    for (const machine of guest.hosts) {
      const isNew = machine !== guest.active && machine.ledger && !standbys.has(machine)
      if (isNew && grant.admits(machine.node)) standbys.set(machine, state)
    }
  }

  #checkFits(machine: Machine): void {
    const states = this.#guests.flatMap(({ active, state, standbys }) => {
      // A standby's next checkpoint may be the guest's present state.
      const isHere = active === machine || standbys.has(machine)
      return isHere && state
        ? Math.max(...[state, standbys.get(machine) ?? state].map(reachOf))
        : []
    })
    const mebibytes = states.reduce((sum, one) => sum + one + overheadOf(SIZE), KEPT_MEBIBYTES)
    assert(mebibytes <= machine.mebibytes, `${machine.node} is overfilled: ${states.join(', ')}`)
  }
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const site = new Site(world)
  const run = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick++) site.step()
  }
  run(FAULTY_TICKS)
  site.calm()
  run(QUIET_TICKS)
  site.checkSettled()
  site.addGuest()
  run(QUIET_TICKS)
  site.checkSettled()
  const { claimCount } = site
  run(QUIET_TICKS / 4)
  assert.equal(site.claimCount, claimCount, 'idle guests keep claiming')
  return world.result()
}
