/**
 * Users drain and reboot machines while machines and managers die between any two steps, and
 * deposed managers go on. It checks two invariants:
 *
 * 1. No planned step takes the majority, a guest, the last standby or the last replica in sync,
 *    unless the user has accepted that loss.
 * 2. At most one machine is worked on, and each request reboots a machine once.
 *
 * Then the faults end, and all work must be finished from the record alone.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import {
  beginDrain,
  beginResume,
  type DrainFinding,
  mayReboot,
  nextReboot,
  stepDrain,
  stepReboot,
} from '../src/core/drain-steps.ts'
import { whatIsLost } from '../src/core/losses.ts'
import {
  type Drain,
  drainIn,
  leavingWith,
  NO_TURN,
  type TurnRecord,
  withoutTurn,
  withTurn,
} from '../src/core/turn.ts'
import { type ToyMachine, ToyNetwork } from './toy-network.ts'

export const name = 'turns'

/** The mistakes that a run can plant, to show that the checks find them. */
export const MISTAKES = [
  'candidates count as holders',
  'machines drained for good count',
  'one accepted loss accepts all',
  'the turn is not checked',
  'the turn ends with the request to reboot',
  'no compare-and-swap',
  'a late request reboots',
] as const
type Mistake = (typeof MISTAKES)[number]

const FAULTY_STEPS = 1_500
const HEALING_STEPS_MAX = 20_000

export function simulate(seed: number, mistake?: Mistake): SimulationResult {
  const world = createWorld({ seed })
  const run = new Run(world, mistake)
  for (let step = 0; step < FAULTY_STEPS; step++) {
    run.disturb()
    run.advance()
  }
  for (let step = 0; !run.heal(); step++) {
    assert(step < HEALING_STEPS_MAX, 'the work does not end')
    run.advance()
  }
  return world.result()
}

class Run {
  readonly #world: World
  readonly #mistake: Mistake | undefined
  readonly #network: ToyNetwork
  /** The passes under way, by the node of their manager. */
  readonly #passes = new Map<string, Generator<void>>()
  /** The boots that users have asked to end, as `NODE BOOT`. */
  readonly #requested = new Set<string>()
  /** The machines that are being worked on, as seen from outside the record. */
  readonly #busy = new Set<string>()
  #record = NO_TURN
  #manager = 'm0'

  constructor(world: World, mistake: Mistake | undefined) {
    this.#world = world
    this.#mistake = mistake
    this.#network = new ToyNetwork(world.random)
  }

  /** Lets a machine or a manager die, or a user act. */
  disturb(): void {
    const { random, coverage } = this.#world
    const machine = this.#any()
    const lot = random.below(200)
    if (lot < 1 && machine.isOn) {
      coverage.hit(this.#passes.has(machine.node) ? 'a manager died in a pass' : 'a machine died')
      this.#network.deaths++
      this.#switchOff(machine)
    } else if (lot < 4) this.#passes.delete(machine.node)
    else if (lot < 16) this.#manager = machine.node
    else if (lot < 30 && this.#network.hasMajority) this.#command(machine)
  }

  /** Takes one step of a manager, a replica or a booting machine. */
  advance(): void {
    const { random } = this.#world
    const machine = this.#any()
    const { node } = machine
    if (random.below(8) === 0) this.#network.sync(random)
    if (!machine.isOn) {
      if (random.below(4) === 0) Object.assign(machine, { isOn: true, boots: machine.boots + 1 })
      return
    }
    if (node === this.#manager && !this.#passes.has(node)) this.#passes.set(node, this.#pass())
    if (this.#network.hasMajority && this.#passes.get(node)?.next().done) this.#passes.delete(node)
  }

  /** Ends what only a user ends. Returns true when no work is left. */
  heal(): boolean {
    const { turn, drains, queue } = this.#record
    const own = drains.find(({ purpose, phase }) => purpose === 'drain' && phase !== 'resuming')
    if (turn?.purpose === 'settings') this.#endSettings()
    const held = drains.find(({ node }) => node === turn?.node)
    const next = turn ? held?.purpose === 'drain' && held.phase !== 'resuming' && held : own
    if (next) this.#store(beginResume(this.#record, next))
    // A reboot may wait for good for a machine that was drained for good, until the user accepts.
    else if (held?.purpose === 'reboot' && held.phase === 'draining' && own)
      this.#store(
        beginDrain(this.#record, { ...held, accepted: ['majority', 'standby', 'volume'] }),
      )
    else this.#acceptStandby(held)
    return turn === undefined && queue === undefined && drains.length === 0
  }

  /** Accepts the loss of a standby if a reboot asks for that, as it does for a pinned guest. */
  #acceptStandby(held: Drain | undefined): void {
    const record = this.#record
    const accepted = ['standby']
    const asks = (waits: readonly string[] = []): boolean =>
      waits.some((wait) => wait.startsWith('--accept standby'))
    const [first, ...rest] = record.queue ?? []
    if (held && asks(held.waits)) this.#store(beginDrain(record, { ...held, accepted }))
    else if (first && asks(record.rebootWaits))
      this.#store({ ...record, queue: [{ ...first, accepted }, ...rest], rebootWaits: undefined })
  }

  #any(): ToyMachine {
    const { machines } = this.#network
    return machines[this.#world.random.below(machines.length)] ?? assert.fail()
  }

  #switchOff(machine: ToyMachine): void {
    this.#network.switchOff(machine)
    this.#passes.delete(machine.node)
  }

  #command({ node }: ToyMachine): void {
    const { random } = this.#world
    const real = this.#record
    const record = this.#mistake === 'the turn is not checked' ? { ...real, turn: undefined } : real
    const accepted = random.below(3) === 0 ? ['standby'] : []
    const own = drainIn(record, node)
    const lot = random.below(12)
    if (real.turn?.purpose === 'settings') this.#endSettings()
    else if (own?.purpose === 'drain' && lot < 8) this.#store(beginResume(record, own))
    else if (lot < 3) {
      this.#store(beginDrain(record, { node, purpose: 'drain', isForGood: lot === 0, accepted }))
    } else if (lot < 4) {
      this.#store(withTurn(record, { node, purpose: 'settings' }))
      if (this.#record.turn?.purpose === 'settings') this.#work(node)
    } else if (lot < 5 && !record.turn && !record.queue) {
      const queue = this.#network.machines.map((one) => ({
        node: one.node,
        bootId: `${one.boots}`,
        accepted,
      }))
      for (const one of queue) this.#requested.add(`${one.node} ${one.bootId}`)
      this.#store({ ...record, queue })
    }
  }

  #endSettings(): void {
    const { turn = assert.fail() } = this.#record
    this.#busy.delete(turn.node)
    this.#store(withoutTurn(this.#record, turn))
  }

  #store(record: TurnRecord | undefined): void {
    if (record === undefined) return this.#world.coverage.hit('a turn was refused')
    this.#world.trace.add(JSON.stringify(record))
    this.#record = record
  }

  #work(node: string): void {
    assert(this.#busy.add(node).size === 1, `${[...this.#busy].join(' and ')} are worked on`)
  }

  /** One pass of a manager, as in `reconciler.ts`. It may stop for any time at each `yield`. */
  *#pass(): Generator<void> {
    for (const { node } of this.#record.drains) yield* this.#advanceDrain(node)
    const record = this.#record
    const reboot = nextReboot(record, [], '')
    if (reboot === undefined) return
    yield
    const finding = this.#check(record, reboot.node)
    const absent = this.#network.machines.filter(({ isOn }) => !isOn).map(({ node }) => node)
    yield
    this.#commit(record, stepReboot(record, reboot, finding, absent))
  }

  *#advanceDrain(node: string): Generator<void> {
    const record = this.#record
    const drain = drainIn(record, node)
    if (drain === undefined) return
    yield
    const network = this.#network
    const waits = network.on.includes(node) ? network.waits(node) : ['off']
    const finding: DrainFinding =
      drain.phase === 'resuming' ? { type: 'returning', waits } : this.#check(record, node)
    const { deaths } = network
    const isLenient = this.#mistake === 'one accepted loss accepts all' && drain.accepted.length > 0
    const told = isLenient ? { ...drain, accepted: ['majority', 'standby', 'volume'] } : drain
    const step = stepDrain(record, told, finding)
    yield
    if (!this.#commit(record, step.record)) return
    const after = drainIn(step.record, node)
    if (after === undefined || (after.isForGood && after.phase === 'drained'))
      this.#busy.delete(node)
    if (after?.phase === 'drained' && drain.phase === 'draining') {
      this.#world.coverage.hit(`drained: ${drain.purpose}${drain.isForGood ? ' for good' : ''}`)
      if (!drain.isForGood) this.#work(node)
      if (deaths === network.deaths) this.#checkLosses(drain)
    }
    yield
    if (step.action === 'move') network.move(node, leavingWith(this.#record, node))
    if (step.action === 'reboot') this.#reboot(node)
  }

  #check(record: TurnRecord, node: string): Extract<DrainFinding, { type: 'leaving' }> {
    const { isOn, boots } = this.#network.machines.find((one) => one.node === node) ?? assert.fail()
    const gone =
      this.#mistake === 'machines drained for good count' ? [node] : leavingWith(record, node)
    const duties = this.#network.duties(node).map((duty) => {
      const isBlind = this.#mistake === 'candidates count as holders'
      return isBlind ? { ...duty, holders: [...duty.holders, ...duty.candidates] } : duty
    })
    const machine = isOn ? { bootId: `${boots}`, runId: '', isClosed: true } : undefined
    return { type: 'leaving', machine, verdict: whatIsLost(gone, duties) }
  }

  #commit(before: TurnRecord, after: TurnRecord): boolean {
    const isCurrent = JSON.stringify(before) === JSON.stringify(this.#record)
    if (!isCurrent) this.#world.coverage.hit('a step was outdated')
    if (!isCurrent && this.#mistake !== 'no compare-and-swap') return false
    this.#store(after)
    return true
  }

  #checkLosses({ node, accepted }: Drain): void {
    const retired = this.#record.drains.filter((one) => one.isForGood && one.phase === 'drained')
    const lost = this.#network.lostWithout([node, ...retired.map((one) => one.node)])
    if (lost.length > 0) this.#world.coverage.hit('an accepted loss')
    const unasked = lost.filter((loss) => !accepted.includes(loss))
    assert.deepEqual(unasked, [], `${node} may be switched off, which loses ${unasked.join()}`)
  }

  #reboot(node: string): void {
    const machine = this.#network.machines.find((one) => one.node === node) ?? assert.fail()
    if (!machine.isOn) return
    if (!mayReboot(this.#record, node, `${machine.boots}`)) {
      this.#world.coverage.hit('a late request to reboot')
      if (this.#mistake !== 'a late request reboots') return
    }
    assert(this.#requested.delete(`${node} ${machine.boots}`), `nobody wants ${node} to reboot`)
    this.#world.coverage.hit('rebooted')
    this.#switchOff(machine)
    if (this.#mistake === 'the turn ends with the request to reboot')
      this.#store({ ...this.#record, turn: undefined })
  }
}
