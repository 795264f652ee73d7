/** The simulated environment of one seed: time, randomness, processes, sessions and the checker. */
import type { Random } from '@mycelium/interface'
import {
  type Coverage,
  createCoverage,
  createSeededRandom,
  createTrace,
  createVirtualClock,
  type Trace,
  type VirtualClock,
} from '@mycelium/simulator'
import type { Hasher } from '../src/wire.ts'
import type { InvariantChecker } from './invariant-checker.ts'

/** Fault rates, in thousandths. Each seed enables only some, because faults mask each other. */
export interface Faults {
  delayMsMax: number
  /** The longest time that native work takes: capturing, encoding or applying. */
  workMsMax: number
  /** The rates of message faults. The affected session ends soon afterwards. */
  drop: number
  duplicate: number
  swap: number
  corrupt: number
  /** The probabilities per second of the following events. */
  sessionLoss: number
  standbyCrash: number
  promotion: number
  /** The probability that the old primary keeps running after a promotion. */
  zombie: number
  /** The probability that a standby rejects an attachment. */
  rejection: number
}

export interface ToyWorld {
  readonly clock: VirtualClock
  readonly random: Random
  readonly trace: Trace
  readonly coverage: Coverage
  readonly faults: Faults
  readonly checker: InvariantChecker
  readonly joinPagesMax: number
}

export function makeRecords(seed: number): Omit<ToyWorld, 'faults' | 'checker' | 'joinPagesMax'> {
  return {
    clock: createVirtualClock(),
    random: createSeededRandom(seed),
    trace: createTrace(),
    coverage: createCoverage(),
  }
}

export const chance = ({ random }: ToyWorld, perMille: number): boolean =>
  perMille > 0 && random.below(1000) < perMille

/** A 64-bit hash made of two variants of FNV-1a. */
export const toyHash: Hasher = (bytes) => {
  let high = 0x811c9dc5
  let low = 0x9e3779b9
  for (const byte of bytes) {
    high = Math.imul(high ^ byte, 0x01000193)
    low = Math.imul((low ^ (low >>> 15)) + byte, 0x2c1b3c6d)
  }
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}

/** A coroutine that yields the milliseconds to wait. */
export type Activity = Generator<number, void, undefined>

/** Runs activities until the process is killed. */
export class Process {
  readonly world: ToyWorld
  isAlive = true

  constructor(world: ToyWorld) {
    this.world = world
  }

  spawn(activity: Activity): void {
    if (!this.isAlive) return
    const { done, value } = activity.next()
    if (done === true) return
    const { clock } = this.world
    clock.schedule(clock.now() + value, () => {
      this.spawn(activity)
    })
  }

  /** Returns a random duration of native work, in milliseconds. */
  work(): number {
    const { random, faults } = this.world
    return random.below(faults.workMsMax + 1)
  }

  kill(): void {
    this.isAlive = false
  }
}

/** A FIFO lock that runs one activity at a time. */
export class Turns {
  #next = 0
  #serving = 0;

  *take(work: () => number): Activity {
    const ticket = this.#next++
    while (this.#serving !== ticket) yield 1
    yield work()
    this.#serving++
  }
}
