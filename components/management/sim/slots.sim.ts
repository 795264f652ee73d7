/**
 * Upgrades, undoes and finishes releases on one machine, whose host processes outlive its daemon.
 * The daemon may be killed, and processes come and go, between any two steps of a removal of slots.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { isSlotInUse, oldSlots } from '../src/core/slots.ts'
import {
  finished,
  NO_UPGRADE,
  undone,
  type UpgradeChange,
  type UpgradeRelease,
  withRelease,
} from '../src/core/upgrade.ts'

export const name = 'slots'

/** The functions under test. A test replaces one with a known bug. */
export const CORE = { oldSlots, isSlotInUse }
export type Core = typeof CORE

const FAULTY_STEPS = 600
const HEALING_STEPS = 100

export function simulate(seed: number, core: Core = CORE): SimulationResult {
  const world = createWorld({ seed })
  const machine = new Machine(world, core)
  for (let step = 0; step < FAULTY_STEPS; step++) {
    if (world.random.below(3) === 0) machine.disturb()
    machine.advance()
  }
  machine.heal()
  return world.result()
}

class Machine {
  readonly #world: World
  readonly #core: Core
  readonly #slots = new Set<string>()
  #upgrade = NO_UPGRADE
  #releaseCount = 0
  #running: UpgradeRelease | undefined
  #good: UpgradeRelease | undefined
  #daemon: Generator<void, never> | undefined
  /** The slot of each host process. */
  #hosts: string[] = []
  #isHealed = false

  constructor(world: World, core: Core) {
    this.#world = world
    this.#core = core
  }

  /** Lets the daemon take its next step. */
  advance(): void {
    this.#daemon ??= this.#run()
    this.#daemon.next()
    assert(
      this.#processes.every((id) => this.#slots.has(id)),
      'a process has lost its slot',
    )
    assert(!this.#good || this.#slots.has(this.#good.id), 'the next start has lost its slot')
  }

  disturb(): void {
    const { random } = this.#world
    const now = this.#upgrade
    const events = [
      () => {
        const count = ++this.#releaseCount
        this.#change(withRelease(now, { id: `slot-${count}`, version: `${count}.0.0` }))
      },
      () => this.#change(undone(now)),
      () => this.#change(finished(now)),
      // The other machines finish the roll, even if this one has not had its turn.
      () => this.#change({ ...now, roll: { ...now.roll, finished: now.roll.target } }),
      () => this.#running && this.#hosts.push(this.#running.id),
      () => this.#hosts.splice(random.below(this.#hosts.length + 1), 1),
      () => (this.#daemon = undefined),
    ]
    events[random.below(events.length)]?.()
  }

  /** Ends all faults and host processes, and requires that the old slots then go. */
  heal(): void {
    this.#isHealed = true
    this.#hosts = []
    for (let step = 0; step < HEALING_STEPS; step++) this.advance()
    const { release, former } = this.#upgrade
    const wanted = [release?.id, former?.release?.id]
    assert(
      [...this.#slots].every((id) => wanted.includes(id)),
      'an old slot stays',
    )
  }

  get #processes(): string[] {
    return [...this.#hosts, ...(this.#running ? [this.#running.id] : [])]
  }

  #change(change: UpgradeChange): void {
    if (!('refusal' in change)) this.#upgrade = change
  }

  *#run(): Generator<void, never> {
    this.#running = this.#good
    for (;;) {
      const { release } = this.#upgrade
      if (release) this.#slots.add(release.id)
      yield
      if (this.#isHealed || this.#world.random.below(2) === 0) yield* this.#try(release)
      yield* this.#removeOld()
    }
  }

  /** The daemon of a try starts host processes too, and they stay if the try fails. */
  *#try(release: UpgradeRelease | undefined): Generator<void> {
    const { random, coverage } = this.#world
    if (release?.id === this.#good?.id) return
    this.#running = release
    yield
    if (this.#isHealed || random.below(3) > 0) this.#good = release
    else if (release && this.#hosts.includes(release.id))
      coverage.hit('a host outlives a failed try')
    this.#running = this.#good
  }

  *#removeOld(): Generator<void> {
    const users = { upgrade: this.#upgrade, running: this.#running, good: this.#good }
    const old = this.#core.oldSlots([...this.#slots], users)
    yield
    const lines = this.#processes.map((id) => `/usr/bin/node\0/data/releases/${id}/dist/bin.js\0`)
    for (const id of old) {
      yield
      const isInUse = this.#core.isSlotInUse(id, lines)
      this.#world.coverage.hit(isInUse ? 'a host keeps an old slot' : 'a slot is removed')
      if (!isInUse) this.#slots.delete(id)
    }
  }
}
