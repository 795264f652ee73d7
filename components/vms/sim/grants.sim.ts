/**
 * Simulates the memory of guests with a ceiling on three machines, with the real ledgers and guest
 * cores. Containers grow and shrink, some without end. Messages are late, out of order or lost.
 * Daemons restart, and machines lose power. Some guests are cold: they boot on another machine
 * after a failure, and may lose their lease while their QEMU still has its memory.
 *
 * Safety: on each machine, what its guests could use now or after a takeover fits into its memory.
 * No guest that obeys its balloon is paused. Liveness: once all is quiet, every guest has what it
 * needs and its standbys, no claim is sent, and one more guest finds room. If a machine then fails,
 * its cold guests boot at once, and keep what they have needed before.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { GuestGrant } from '../src/core/memory/guest-grant.ts'
import type { MemoryClaim, MemoryGrant } from '../src/core/memory/memory-claims.ts'
import { type LedgerGuest, MemoryLedger } from '../src/core/memory/memory-ledger.ts'
import { isCold, KEPT_MEBIBYTES, leastGrant, overheadOf } from '../src/core/memory/vm-memory.ts'

export const name = 'grants'

const TICK_MS = 250
const FAULTY_TICKS = 1_200
const QUIET_TICKS = 1_000
const ANSWER_TICKS = 20
const BOOT_TICKS = 4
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
  readonly survive: 'memory' | 'disk'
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
  /** The paused QEMU of a cold guest, on a machine that has not yet learnt of its lost lease. */
  paused?: { readonly machine: Machine; readonly state: State } | undefined
  /** The need in the offer of its active host, as the other machines see it. */
  published?: number | undefined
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
  /** How many of two guests are cold. */
  readonly #coldCount: number

  constructor(world: World) {
    this.#world = world
    this.#coldCount = this.#below(3)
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
      survive: this.#below(2) < this.#coldCount ? 'disk' : 'memory',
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
    for (const guest of this.#guests) {
      const { id, state, standbys, hosts } = guest
      assert(state !== undefined, `${id} never boots`)
      assert(state.size >= 256, `${id} lacks what it needs`)
      assert(isCold(guest) || standbys.size === hosts.length - 1, `${id} lacks a standby`)
    }
  }

  /** Lets one cold guest need more than a boot gets, if the machines have room for that. */
  growColdGuest(): void {
    const guest = this.#guests.find(isCold)
    if (guest) guest.demand = 480
  }

  /** Cuts the power of a machine that runs a cold guest. */
  checkFailover(): void {
    const machine = this.#guests.find(isCold)?.active
    if (machine === undefined) return
    const moved = this.#guests.filter((guest) => isCold(guest) && guest.active === machine)
    const needs = moved.map(({ id }) => machine.ledger?.neededBy(id) ?? 0)
    const wasShort = this.#machines.some(({ ledger }) => ledger?.isShort)
    this.#cutPower(machine)
    for (let tick = 0; tick < 8 * BOOT_TICKS; tick++) {
      this.step()
      if (tick < BOOT_TICKS) continue
      for (const [index, { id, state }] of moved.entries()) {
        assert(state !== undefined, `${id} waits for its boot`)
        assert(wasShort || state.target >= (needs[index] ?? 0), `${id} has lost its memory`)
        if (state.target < leastGrant(SIZE)) this.#world.coverage.hit('a boot got only its need')
      }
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

  /** @param isHeard - false until the host processes have reconnected to a new daemon */
  #reconcile(machine: Machine, isHeard = true): void {
    const { ledger, inherited, mebibytes } = machine
    const guests = this.#guests.map((guest): LedgerGuest => {
      const { id, survive, active, paused, published: neededMebibytes } = guest
      const isWaiting = isHeard ? active !== machine && paused?.machine !== machine : undefined
      const isInherited = inherited.has(guest)
      return { ...SIZE, id, survive, role: 'backup', isInherited, isWaiting, neededMebibytes }
    })
    ledger?.setGuests(guests)
    ledger?.measured({
      memoryMebibytes: mebibytes,
      availableMebibytes: mebibytes,
      guests: new Map(),
    })
  }

  #disturb(): void {
    const guest = this.#guests[this.#below(40)]
    if (guest && this.#below(3) === 0) guest.demand = [160, 160, 450, 5_000][this.#below(4)] ?? 0
    if (guest && isCold(guest) && this.#below(20) === 0) this.#loseLease(guest)
    const machine = this.#machines[this.#below(400)]
    if (machine === undefined || !this.#machines.every(({ isUp }) => isUp)) return
    if (this.#below(2) === 0) this.#restartDaemon(machine)
    else this.#cutPower(machine)
  }

  #loseLease(guest: Guest): void {
    const { active: machine, state, paused } = guest
    const next = this.#machines.find((one) => one.isUp && one !== machine)
    if (next === undefined || state === undefined || paused) return
    this.#world.coverage.hit('a cold guest lost its lease')
    guest.paused = { machine, state }
    this.#moveTo(guest, next, undefined)
    this.#later(this.#below(80), () => (guest.paused = undefined))
  }

  /** @param state - the checkpoint from which it resumes. Without one, it boots */
  #moveTo(guest: Guest, active: Machine, state: State | undefined): void {
    const grant = this.#grantFor(active, ++guest.epoch, state === undefined)
    Object.assign(guest, { active, state, grant, asked: undefined, inFlight: undefined })
    guest.standbys.clear()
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
      this.#reconcile(machine, false)
    })
  }

  #cutPower(machine: Machine): void {
    Object.assign(machine, { isUp: false, ledger: undefined })
    for (const guest of this.#guests) {
      guest.standbys.delete(machine)
      guest.grant.lost(machine.node)
      if (guest.paused?.machine === machine) guest.paused = undefined
      if (guest.active !== machine) continue
      const [[active, state] = [this.#machines.find(({ isUp }) => isUp) as Machine]] =
        guest.standbys
      if (state) this.#world.coverage.hit('a takeover')
      // A host process runs a cold guest only once, so its earlier QEMU has ended by then.
      if (guest.paused?.machine === active) guest.paused = undefined
      this.#moveTo(guest, active, state)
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
    const { grant, active } = guest
    const hosts = isCold(guest) ? [active] : guest.hosts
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
        if (isCold(guest)) this.#reconcile(machine)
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

  #review(machine: Machine): void {
    this.#reconcile(machine)
    const { ledger } = machine
    const outdated = ledger?.outdated() ?? []
    for (const guest of this.#guests) {
      const needed = ledger?.neededBy(guest.id)
      if (isCold(guest) && guest.active === machine) this.#send(() => (guest.published = needed))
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
    if (state === undefined || isCold(guest)) return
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
    const states = this.#guests.flatMap(({ active, state, standbys, paused }) => {
      if (paused?.machine === machine) return reachOf(paused.state)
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
  site.growColdGuest()
  run(QUIET_TICKS / 4)
  site.checkFailover()
  return world.result()
}
