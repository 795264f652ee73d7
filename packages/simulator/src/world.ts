import type { Clock, MonotonicMs, Random } from '@mycelium/interface'
import { checkReleasedOptions } from '@mycelium/interface/arguments'
import { type Coverage, createCoverage } from './coverage.ts'
import { createNetwork, type Network, type NetworkFaults } from './network.ts'
import type { SimulationResult } from './run-seeds.ts'
import { createSeededRandom } from './seeded-random.ts'
import { createTrace, type Trace } from './trace.ts'
import { createVirtualClock, type VirtualClock } from './virtual-clock.ts'

export interface WorldInit {
  readonly seed: number
  readonly network?: Partial<NetworkFaults>
  /**
   * The number of trace events to keep as text.
   * @default 0
   */
  readonly keepTrace?: number
}

/** The environment of a simulated process. It stops working when the process crashes. */
export interface Host {
  readonly name: string
  /** The number of this run: 1 at first, and one more after each restart. */
  readonly incarnation: number
  /** The process's clock. A crash cancels its timers. */
  readonly clock: Clock
  readonly random: Random
  send(to: string, message: Uint8Array): void
}

/**
 * Starts a process and returns its message handler. The caller keeps any state that must survive a
 * crash, such as a disk, outside the process.
 */
export type Boot = (host: Host) => (from: string, message: Uint8Array) => void

/** The handle through which a simulation injects faults into a process. */
export interface SimulatedProcess {
  readonly name: string
  readonly isRunning: boolean
  /** Kills the process, dropping its timers and messages. It is idempotent. */
  crash(): void
  /**
   * Starts the process again.
   * @throws {TypeError} if it is running
   */
  restart(): void
  /** Pauses the process. Timers and messages queue until `resume` or a crash. It is idempotent. */
  pause(): void
  resume(): void
  readonly isPaused: boolean
  /**
   * Sets the rate of the machine's clock, in thousandths (1000 is exact). It survives restarts.
   * @throws {RangeError} if it is not an integer in 1..1_000_000
   */
  setClockRate(perMille: number): void
  /**
   * Jumps the clock forward, as after a suspend.
   * @throws {RangeError} if `ms` is negative
   */
  leapClock(ms: number): void
  /** Shifts the wall clock forward or backward. */
  setWallClock(byMs: number): void
}

/** The simulated environment of one seed: clock, randomness, network, processes and trace. */
export interface World {
  readonly clock: VirtualClock
  readonly random: Random
  readonly network: Network
  readonly trace: Trace
  readonly coverage: Coverage
  start(name: string, boot: Boot): SimulatedProcess
  /** Returns the result that a simulation reports. */
  result(): SimulationResult
}

/** Creates the simulated environment for a seed. */
export function createWorld(init: WorldInit): World {
  checkReleasedOptions('createWorld', init, {
    seed: 'number',
    network: 'object?',
    keepTrace: 'number?',
  })
  const { seed, network = {}, keepTrace = 0 } = init
  const clock = createVirtualClock()
  const random = createSeededRandom(seed)
  const trace = createTrace({ keep: keepTrace })
  const coverage = createCoverage()
  const deps = { clock, random: random.fork('network'), trace, coverage }
  const world = { clock, random, trace, coverage, network: createNetwork(deps, network) }
  return {
    ...world,
    start: (name, boot) => new Process(world, name, boot),
    result: () => ({
      traceHash: trace.hash,
      coverage: coverage.counts,
      virtualMs: clock.now(),
    }),
  }
}

class Process implements SimulatedProcess {
  readonly name: string
  readonly #world: Omit<World, 'start' | 'result'>
  readonly #boot: Boot
  readonly #machine: MachineClock
  #incarnation = 0
  #kill: (() => void) | undefined
  /** The queued callbacks, while the process is paused. */
  #frozen: (() => void)[] | undefined

  constructor(world: Omit<World, 'start' | 'result'>, name: string, boot: Boot) {
    this.#world = world
    this.name = name
    this.#boot = boot
    this.#machine = new MachineClock(world.clock)
    this.restart()
  }

  get isRunning(): boolean {
    return this.#kill !== undefined
  }

  get isPaused(): boolean {
    return this.#frozen !== undefined
  }

  crash(): void {
    if (this.#kill === undefined) return
    this.#kill()
    this.#kill = undefined
    this.#frozen = undefined
    this.#hit('process crashed', 'crash')
  }

  restart(): void {
    if (this.#kill !== undefined) throw new TypeError(`process must be down, ${this.name} runs`)
    const { clock, random, network, trace } = this.#world
    const incarnation = ++this.#incarnation
    let isAlive = true
    const run = (task: () => void): void => {
      if (this.#frozen !== undefined) this.#frozen.push(() => (isAlive ? task() : undefined))
      else task()
    }
    const own = new ProcessClock(this.#machine, run)
    trace.add(`${clock.now()} start ${this.name} ${incarnation}`)
    const receive = this.#boot({
      name: this.name,
      incarnation,
      clock: own,
      random: random.fork(`${this.name}/${incarnation}`),
      send: (to, message) => {
        if (isAlive) network.send(this.name, to, message)
      },
    })
    const detach = network.attach(this.name, (from, message) => run(() => receive(from, message)))
    this.#kill = () => {
      isAlive = false
      own.die()
      detach()
    }
  }

  pause(): void {
    if (this.#kill === undefined || this.#frozen !== undefined) return
    this.#frozen = []
    this.#hit('process paused', 'pause')
  }

  resume(): void {
    const waiting = this.#frozen
    if (waiting === undefined) return
    this.#frozen = undefined
    this.#world.trace.add(`${this.#world.clock.now()} resume ${this.name}`)
    for (const task of waiting) task()
  }

  setClockRate(perMille: number): void {
    this.#machine.setRate(perMille)
    this.#hit('clock rate changed', `clock rate ${perMille}`)
  }

  leapClock(ms: number): void {
    this.#machine.leap(ms)
    this.#hit('clock leapt', `clock leap ${ms}`)
  }

  setWallClock(byMs: number): void {
    this.#machine.unixOffsetMs += byMs
    this.#hit('wall clock set', `wall clock ${byMs}`)
  }

  #hit(event: string, words: string): void {
    const { coverage, trace, clock } = this.#world
    coverage.hit(event)
    trace.add(`${clock.now()} ${words} ${this.name}`)
  }
}

interface Timer {
  readonly at: MonotonicMs
  readonly callback: () => void
  cancel: () => void
}

/** The clock of one machine, which runs at an adjustable rate in whole milliseconds. */
class MachineClock implements Clock {
  readonly #world: Clock
  readonly #timers = new Set<Timer>()
  #perMille = 1_000
  /** A reference point: this clock's time and the world's at the same instant. */
  #base: { readonly own: MonotonicMs; readonly world: MonotonicMs } = { own: 0, world: 0 }
  unixOffsetMs = 0

  constructor(world: Clock) {
    this.#world = world
  }

  now(): MonotonicMs {
    const { own, world } = this.#base
    const sinceMs = this.#world.now() - world
    return own + (this.#perMille === 1_000 ? sinceMs : Math.floor((sinceMs * this.#perMille) / 1e3))
  }

  unixMs(): number {
    return this.#world.unixMs() - this.#world.now() + this.now() + this.unixOffsetMs
  }

  schedule(at: MonotonicMs, callback: () => void): () => void {
    const timer: Timer = { at, callback, cancel: () => {} }
    this.#arm(timer)
    this.#timers.add(timer)
    return () => {
      this.#timers.delete(timer)
      timer.cancel()
    }
  }

  setRate(perMille: number): void {
    if (!Number.isInteger(perMille) || perMille < 1 || perMille > 1_000_000) {
      throw new RangeError(`perMille must be an integer in 1..1000000, got ${perMille}`)
    }
    this.#base = { own: this.now(), world: this.#world.now() }
    this.#perMille = perMille
    this.#rearm()
  }

  leap(ms: number): void {
    if (!(ms >= 0 && ms < Infinity)) throw new RangeError(`ms must be 0 or more, got ${ms}`)
    this.#base = { own: this.now() + ms, world: this.#world.now() }
    this.#rearm()
  }

  #rearm(): void {
    for (const timer of this.#timers) {
      timer.cancel()
      this.#arm(timer)
    }
  }

  #arm(timer: Timer): void {
    const { own, world } = this.#base
    const untilMs = timer.at - own
    const at =
      this.#perMille === 1_000
        ? world + untilMs
        : // Round up, so that the timer never fires early by this clock.
          world + Math.ceil((Math.ceil(untilMs) * 1e3) / this.#perMille)
    timer.cancel = this.#world.schedule(at, () => {
      this.#timers.delete(timer)
      timer.callback()
    })
  }
}

/** A view of the machine's clock for one run of a process. A crash cancels its timers. */
class ProcessClock implements Clock {
  readonly #clock: Clock
  readonly #run: (task: () => void) => void
  readonly #cancels = new Set<() => void>()
  #isAlive = true

  constructor(clock: Clock, run: (task: () => void) => void) {
    this.#clock = clock
    this.#run = run
  }

  now(): MonotonicMs {
    return this.#clock.now()
  }

  unixMs(): number {
    return this.#clock.unixMs()
  }

  schedule(at: MonotonicMs, callback: () => void): () => void {
    if (!this.#isAlive) return () => {}
    let isCancelled = false
    const stop = this.#clock.schedule(at, () => {
      // While the process is paused, an earlier queued callback may still cancel this one.
      this.#run(() => {
        this.#cancels.delete(cancel)
        if (!isCancelled) callback()
      })
    })
    const cancel = (): void => {
      isCancelled = true
      this.#cancels.delete(cancel)
      stop()
    }
    this.#cancels.add(cancel)
    return cancel
  }

  die(): void {
    this.#isAlive = false
    for (const cancel of [...this.#cancels]) cancel()
  }
}
