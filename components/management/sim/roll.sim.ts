/**
 * Rolls good and bad values over machines, while managers and machines are killed between any two
 * of their durable steps. A killed manager's last write may still arrive later.
 */
import assert from 'node:assert/strict'
import { confirmTry, spendTry, type TryLedger } from '@mycelium/component/core'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import {
  dueStep,
  nextRollMove,
  NO_ROLL,
  type Roll,
  type RollMachine,
  type RollReport,
  withNextTarget,
  withStep,
} from '../src/core/roll.ts'
import { NO_TURN, type TurnRecord, withoutTurn, withTurn } from '../src/core/turn.ts'

export const name = 'roll'

/** The functions under test. A test replaces one with a known bug. */
export const CORE = { nextRollMove, dueStep, spendTry }
export type Core = typeof CORE

const FAULTY_STEPS = 1_500
const HEALING_STEPS_MAX = 5_000
const PURPOSE = 'roll'
const DRAIN = { node: 'other', purpose: 'drain' }

/** A process yields before each durable step, which is where it may be killed. */
type Process = Generator<(() => void) | undefined, void>

interface Machine {
  readonly node: string
  readonly vote: RollMachine['vote']
  /** True if a local value hides the rolled one, so that it never needs a restart. */
  readonly isPinned: boolean
  ledger: TryLedger<number>
  isOn: boolean
  isTrying: boolean
  process: Process | undefined
  /** What it has published, oldest first. A manager may see any of the last few. */
  readonly reports: RollReport[]
}

export function simulate(seed: number, core: Core = CORE): SimulationResult {
  const world = createWorld({ seed })
  const network = new Network(world, core)
  for (let step = 0; step < FAULTY_STEPS; step++) {
    if (world.random.below(12) === 0) network.disturb()
    network.advance()
  }
  network.heal()
  return world.result()
}

class Network {
  readonly #world: World
  readonly #core: Core
  readonly #machines: readonly Machine[]
  #roll: Roll = NO_ROLL
  #turns: TurnRecord = NO_TURN
  /** The value of each target. A negative one breaks every machine that tries it. */
  readonly #values = [0]
  #manager: Process | undefined
  /** The write that the manager has sent, and those of killed managers. */
  #sent: (() => void) | undefined
  readonly #late: (() => void)[] = []
  readonly #begun = new Set<string>()
  readonly #failedTargets = new Set<number>()
  #ids = 0
  #isHealed = false

  constructor(world: World, core: Core) {
    this.#world = world
    this.#core = core
    const votes = ['leader', 'voter', 'none', 'voter', 'none', 'none'] as const
    this.#machines = votes.slice(0, 1 + world.random.below(votes.length)).map((vote, at) => ({
      node: `m${at}`,
      vote,
      isPinned: world.random.below(6) === 0,
      ledger: { good: 0 },
      isOn: true,
      isTrying: false,
      process: undefined,
      reports: [],
    }))
  }

  /** Lets the manager or one machine take its next step. */
  advance(): void {
    const { random } = this.#world
    if (random.below(2) === 0) {
      this.#sent?.()
      this.#manager ??= this.#manage()
      this.#sent = this.#manager.next().value ?? undefined
    } else {
      const machine = this.#anyMachine()
      if (machine.isOn) (machine.process ??= this.#run(machine)).next()
    }
    const trying = this.#machines.filter(({ isTrying }) => isTrying)
    assert(trying.length <= 1, 'two machines try at once')
    assert(
      this.#machines.every(({ ledger }) => ledger.good >= 0),
      'a machine keeps a bad value',
    )
  }

  disturb(): void {
    const { random, coverage } = this.#world
    const machine = this.#anyMachine()
    const fault = random.below(12)
    if (fault < 2) {
      if (this.#sent) this.#late.push(this.#sent)
      if (this.#turns.turn?.purpose === PURPOSE && !this.#roll.step)
        coverage.hit('manager killed between turn and step')
      this.#manager = this.#sent = undefined
    } else if (fault < 4) {
      this.#late.shift()?.()
    } else if (fault < 5) {
      if (machine.isTrying) coverage.hit('power cut in a try')
      Object.assign(machine, { isOn: false, isTrying: false, process: undefined })
    } else if (fault < 9) {
      machine.isOn = true
    } else if (fault < 10) {
      this.#setTarget(random.below(3) === 0 ? -1 : random.below(3))
    } else {
      const isTaking = random.below(3) === 0
      this.#turns = (isTaking ? withTurn : withoutTurn)(this.#turns, DRAIN) ?? this.#turns
    }
  }

  /** Ends all faults, and requires that a good value then reaches every machine, in order. */
  heal(): void {
    this.#turns = withoutTurn(this.#turns, DRAIN)
    for (const machine of this.#machines) machine.isOn = true
    this.#until('the roll does not come to rest', () => this.#isAtRest())
    this.#isHealed = true
    this.#setTarget(9)
    const pending = (): Machine[] =>
      this.#machines.filter(({ ledger, isPinned }) => !isPinned && ledger.good !== 9)
    this.#until('a good value does not reach every machine', () => {
      const votes = ['none', 'voter', 'leader']
      const first = Math.min(...pending().map(({ vote }) => votes.indexOf(vote)))
      const trying = this.#machines.find(({ isTrying }) => isTrying)
      assert(!trying || votes.indexOf(trying.vote) <= first, 'a machine tries out of order')
      return pending().length === 0 && this.#isAtRest()
    })
  }

  #isAtRest(): boolean {
    const { step, stop, target, finished } = this.#roll
    const isBehind = (one: Machine): boolean => this.#needsTry(one, target)
    const isOver = stop !== undefined || (finished === target && !this.#machines.some(isBehind))
    return isOver && !step && !this.#turns.turn && !this.#sent
  }

  #until(failure: string, holds: () => boolean): void {
    for (let step = 0; !holds(); step++) {
      assert(step < HEALING_STEPS_MAX, failure)
      this.advance()
    }
  }

  #setTarget(value: number): void {
    this.#values.push(value)
    this.#roll = withNextTarget(this.#roll)
  }

  #anyMachine(): Machine {
    return this.#machines[this.#world.random.below(this.#machines.length)] as Machine
  }

  #needsTry({ isPinned, ledger }: Machine, target: number): boolean {
    return !isPinned && ledger.good !== this.#values[target]
  }

  *#manage(): Process {
    for (;;) {
      const before = this.#roll
      const move = this.#core.nextRollMove(before, this.#view())
      const write = (roll: Roll) => (): void => {
        if (this.#roll === before) this.#roll = roll
      }
      yield
      if (move.type === 'write') yield write(move.roll)
      if (!('node' in move)) continue
      const [turns, turn] = [this.#turns, { node: move.node, purpose: PURPOSE }]
      const next = move.type === 'end-turn' ? withoutTurn(turns, turn) : withTurn(turns, turn)
      if (next === undefined) continue
      yield () => {
        if (this.#turns === turns) this.#turns = next
      }
      if (move.type !== 'begin' || this.#turns !== next) continue
      yield write(withStep(before, { id: `try-${++this.#ids}`, node: move.node }))
    }
  }

  #view(): Parameters<Core['nextRollMove']>[1] {
    const { random, coverage } = this.#world
    const { turn } = this.#turns
    const absent = this.#machines.find(({ node, isOn }) => !isOn && node === this.#roll.step?.node)
    const isOverdue = absent !== undefined && random.below(20) === 0
    if (isOverdue) coverage.hit('a machine does not come back')
    return {
      machines: this.#machines.map(({ node, vote, isOn, isTrying, reports }) => {
        const lag = this.#isHealed ? 0 : random.below(3)
        return { node, vote, isReachable: isOn && !isTrying, report: reports.at(-1 - lag) }
      }),
      turn: turn?.purpose === PURPOSE ? turn.node : undefined,
      awaitsReports: this.#isHealed || random.below(10) > 0,
      awaitsConnections: false,
      isOverdue,
    }
  }

  *#run(machine: Machine): Process {
    const { node } = machine
    const { coverage } = this.#world
    for (;;) {
      const { target } = this.#roll
      const { lastTry } = machine.ledger
      machine.reports.push({ target, needsTry: this.#needsTry(machine, target), lastTry })
      yield
      const step = this.#core.dueStep(this.#roll, { node, lastTry })
      if (step === undefined || this.#turns.turn?.node !== node) continue
      const value = this.#values[step.target] as number
      if (!this.#needsTry(machine, step.target)) {
        coverage.hit('a step needs no restart')
        machine.ledger = confirmTry(step.id, machine.ledger.good)
        continue
      }
      assert(!this.#begun.has(step.id), 'a try is repeated')
      assert(!this.#failedTargets.has(step.target), 'a failed target reaches a second machine')
      if (this.#roll.finished === step.target) coverage.hit('a machine catches up')
      this.#begun.add(step.id)
      // Like the ledger, this counts the try as failed until it has passed.
      this.#failedTargets.add(step.target)
      machine.ledger = this.#core.spendTry(machine.ledger, step.id)
      machine.isTrying = true
      yield
      yield
      if (value >= 0) this.#failedTargets.delete(step.target)
      machine.ledger =
        value >= 0 ? confirmTry(step.id, value) : spendTry(machine.ledger, step.id, 'it is cut off')
      coverage.hit(value >= 0 ? 'a try passes' : 'a try is undone')
      yield
      machine.isTrying = false
    }
  }
}
