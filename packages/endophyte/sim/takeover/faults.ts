/**
 * The faults of one seed. Some strike at random times. Others follow a change of the lease and aim
 * at its holder, because that is when the hosts know least about each other.
 */
import type { NodeId } from '@mycelium/interface'
import { chooseSwarm, type World } from '@mycelium/simulator'
import type { Authority } from './authority.ts'
import type { Machine } from './machine.ts'
import { QUORUM } from './network.ts'
import { after, note, pick } from './events.ts'
import type { Scenario } from './scenario.ts'

/** The victim of a fault, another machine, and the duration. */
interface Strike {
  readonly scenario: Scenario
  readonly target: Machine
  readonly other: Machine
  readonly ms: number
  readonly calm: { readonly hasBegun: boolean }
  /** Lets the operator stop the VM soon, if the seed has such an operator. */
  mayStop(): void
}

type Fault = (strike: Strike) => void

/** Runs a task at the end of the fault, unless the calm phase has begun. */
function later({ scenario, ms, calm }: Strike, task: () => void): void {
  after(scenario.world.clock, ms, () => calm.hasBegun || task())
}

/** Runs a task at some moment within the duration of the fault. */
function meanwhile(strike: Strike, task: () => void): void {
  later({ ...strike, ms: strike.scenario.world.random.below(strike.ms) }, task)
}

function cut({ scenario, ms }: Strike, one: NodeId, others: Iterable<NodeId>): void {
  for (const other of others) {
    scenario.network.cut(one, other, ms)
    scenario.network.cut(other, one, ms)
  }
}

function loseQuorum(strike: Strike, machines: Iterable<Machine>): void {
  for (const { id, process } of machines) {
    cut(strike, QUORUM, [id])
    if (process?.active) strike.mayStop()
  }
}

function refuseCheckpoint({ other: { process } }: Strike): void {
  if (process?.standby) process.standby.refusesNext = true
}

function unplug(strike: Strike, machine: Machine): void {
  machine.powerOff()
  later(strike, () => (machine.isOn = true))
}

function raiseAlarm({ scenario, other, ms }: Strike): void {
  const standby = other.process?.standby
  if (standby) standby.falseAlarmUntil = scenario.world.clock.now() + ms
}

const FAULTS: Readonly<Record<string, Fault>> = {
  'false alarm': raiseAlarm,
  'link ends': ({ target: { process }, other }) => {
    if (process) after(process.clock, 0, () => process.active?.links.drop(other.id))
  },
  'checkpoint refused': refuseCheckpoint,
  crash: ({ target }) => target.endProcess(true),
  'power failure': (strike) => unplug(strike, strike.target),
  'power failure of all': (strike) => {
    // Without disks it would leave nothing to simulate.
    for (const machine of strike.target.peers.values()) if (machine.disk) unplug(strike, machine)
  },
  pause: (strike) => {
    strike.target.pause()
    later(strike, () => strike.target.resume())
  },
  'hosts cut apart': (strike) => cut(strike, strike.target.id, [strike.other.id]),
  'host isolated': (strike) => {
    cut(strike, strike.target.id, strike.target.peers.keys())
    loseQuorum(strike, [strike.target])
  },
  'one host loses the quorum': (strike) => loseQuorum(strike, [strike.target]),
  'all hosts lose the quorum': (strike) => loseQuorum(strike, strike.target.peers.values()),
  'answers lost': ({ scenario, target, ms }) => scenario.network.cut(QUORUM, target.id, ms),
  'leader away': (strike) => {
    strike.scenario.grantor.stop()
    later(strike, () => strike.scenario.grantor.start())
  },
  move: ({ target, other }) => target.process?.active?.move(other.id),
}

/** Sequences of faults that chance alone produces too rarely. They aim at an active host. */
const SEQUENCES: Readonly<Record<string, Fault>> = {
  'deposed unawares by a host that then crashes': (strike) => {
    const { network, setup } = strike.scenario
    const long = { ...strike, ms: setup.ttlMs }
    network.jam(strike.target.id, long.ms)
    later({ ...strike, ms: 10 }, () => {
      network.cut(QUORUM, strike.target.id, long.ms)
      raiseAlarm(long)
    })
    meanwhile({ ...strike, ms: 300 }, () => strike.other.endProcess(true))
  },
  'deposed during an update by a host that then crashes': (strike) => {
    const { scenario, target, other } = strike
    const { lags } = scenario.network
    lags.set(target.id, 500)
    later({ ...strike, ms: 500 }, () => lags.delete(target.id))
    for (const third of target.peers.values()) {
      if (third !== other) refuseCheckpoint({ ...strike, other: third })
    }
    later({ ...strike, ms: 70 }, () => raiseAlarm({ ...strike, ms: 100 }))
    later({ ...strike, ms: 250 + scenario.world.random.below(100) }, () => other.endProcess(true))
  },
  'the quorum is lost while a standby asks it': (strike) => {
    const { scenario, target, other } = strike
    const long = { ...strike, ms: 4 * scenario.setup.ttlMs }
    loseQuorum(long, [target])
    scenario.network.jam(other.id, 300)
    raiseAlarm({ ...strike, ms: 100 })
    meanwhile({ ...strike, ms: 300 }, () => loseQuorum(long, [other]))
  },
  'the quorum is lost while a standby returns': (strike) => {
    const { network, setup, world } = strike.scenario
    const long = { ...strike, ms: 4 * setup.ttlMs }
    if (world.random.below(2) === 0) network.jam(strike.target.id, long.ms)
    refuseCheckpoint(strike)
    meanwhile({ ...strike, ms: 150 }, () => loseQuorum(long, strike.target.peers.values()))
  },
  'one host is away while another is off': (strike) => {
    const ms = strike.ms + strike.scenario.setup.ttlMs
    loseQuorum({ ...strike, ms }, [strike.target])
    unplug({ ...strike, ms: ms + 200 }, strike.other)
  },
  'the target of a move crashes': (strike) => {
    strike.target.process?.active?.move(strike.other.id)
    meanwhile({ ...strike, ms: 150 }, () => strike.other.endProcess(true))
  },
  'a third host is cut off during a move': (strike) => {
    const { target, other } = strike
    target.process?.active?.move(other.id)
    const thirds = [...target.peers.keys()].filter((id) => id !== target.id && id !== other.id)
    cut({ ...strike, ms: strike.ms + 300 }, other.id, thirds)
  },
}

const ALL = { ...FAULTS, ...SEQUENCES }

/** Returns the faults of a seed. With few kinds, the same ones meet more often. */
function chooseFaults({ random, coverage }: World): readonly string[] {
  if (random.below(2) === 0) return [...chooseSwarm({ random, coverage }, Object.keys(ALL))]
  return [pick(random, Object.keys(FAULTS)), pick(random, Object.keys(SEQUENCES))]
}

export class Faults {
  readonly #scenario: Scenario
  readonly #machines: readonly Machine[]
  readonly #authority: Authority
  readonly #names: readonly string[]
  /** The chance that the operator stops the VM during a fault that cuts off the active host. */
  readonly #stopPercent: number
  readonly #calm = { hasBegun: false }

  constructor(scenario: Scenario, machines: readonly Machine[], authority: Authority) {
    this.#scenario = scenario
    this.#machines = machines
    this.#authority = authority
    this.#names = chooseFaults(scenario.world)
    this.#stopPercent = pick(scenario.world.random, [0, 30, 100])
  }

  /** Injects faults until {@link calm}. */
  start(): void {
    const { world, network, grantor, setup } = this.#scenario
    const { random, clock } = world
    network.delayMsMax = pick(random, [3, 10, 30])
    network.lossPercent = pick(random, [0, 0, 0, 5, 30])
    network.latePercent = pick(random, [0, 0, 5, 30])
    network.lateMsMax = setup.ttlMs * pick(random, [1, 3])
    const gapMsMax = pick(random, [150, 500, 1_500])
    const again = (): void => {
      const active = this.#machines.find(({ process }) => process?.active !== undefined)
      this.#strike(active && random.below(2) === 0 ? active : pick(random, this.#machines))
      if (!this.#calm.hasBegun) after(clock, random.below(gapMsMax), again)
    }
    again()
    const aimedPercent = pick(random, [0, 30, 70])
    grantor.onCommit = () => {
      const holder = this.#machines.find(({ id }) => id === grantor.lastGrant.holder)
      if (holder === undefined || random.below(100) >= aimedPercent) return
      // A fault that strikes at once also hits the answer.
      if (random.below(3) === 0) this.#strike(holder)
      else after(clock, random.below(pick(random, [20, 100])), () => this.#strike(holder))
    }
  }

  /** Ends all faults. Messages that are under way may still arrive late. */
  calm(): void {
    this.#calm.hasBegun = true
    this.#scenario.network.heal()
    this.#scenario.grantor.start()
    for (const machine of this.#machines) {
      machine.isOn = true
      machine.resume()
      if (machine.process?.standby) machine.process.standby.falseAlarmUntil = 0
    }
  }

  #strike(target: Machine): void {
    const scenario = this.#scenario
    const { world, setup } = scenario
    const { random } = world
    if (this.#calm.hasBegun || this.#names.length === 0) return
    const name = pick(random, this.#names)
    const others = this.#machines.filter((machine) => machine !== target)
    const other = pick(random, others)
    const ms = 1 + random.below(pick(random, [60, setup.ttlMs, 4 * setup.ttlMs, 2_000]))
    note(scenario, `${target.id} ${other.id} ${ms}`, `fault: ${name}`)
    const mayStop = (): void => {
      if (random.below(100) >= this.#stopPercent) return
      meanwhile({ ...strike, ms: setup.ttlMs }, () => this.#authority.stop())
    }
    const strike: Strike = { scenario, target, other, ms, calm: this.#calm, mayStop }
    ALL[name]?.(strike)
    if (random.below(30) === 0) mayStop()
  }
}
