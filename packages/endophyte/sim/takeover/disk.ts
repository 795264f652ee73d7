/** One host's copy of the guest's disk. Only what is flushed survives its process. */
import type { Clock } from '@mycelium/interface'
import type { DiskState } from '../../src/core/disk-state.ts'
import { type Guest, type History, NEW_GUEST } from './judge.ts'
import { after } from './events.ts'
import type { Scenario } from './scenario.ts'

export class Disk {
  state: DiskState = { kind: 'incomplete' }
  flushed: History = NEW_GUEST
}

/** The flushes of a running guest, as in `disk/served-disk.ts`. */
export class Flusher {
  readonly #scenario: Scenario
  readonly #clock: Clock
  readonly #guest: Guest
  readonly #disk: Disk | undefined
  #isFlushing = false
  #waiting: { readonly steps: number; readonly task: () => void }[] = []

  constructor(scenario: Scenario, clock: Clock, guest: Guest, disk: Disk | undefined) {
    this.#scenario = scenario
    this.#clock = clock
    this.#guest = guest
    this.#disk = disk
  }

  /** Flushes the guest's last step. While its output is held, the guest does not wait for that. */
  flush(isHeld: boolean): void {
    const { world, setup } = this.#scenario
    const { memory } = this.#guest
    if (this.#disk === undefined) return
    if (!isHeld) return this.#flushed(this.#disk, memory)
    if (this.#isFlushing) return
    this.#isFlushing = true
    const disk = this.#disk
    after(this.#clock, 1 + world.random.below(setup.flushMsMax), () => {
      this.#isFlushing = false
      this.#flushed(disk, memory)
      if (disk.flushed !== this.#guest.memory) this.flush(true)
    })
  }

  /** Runs a task once all that the guest has done so far is flushed. Tasks keep their order. */
  whenSettled(task: () => void): void {
    const { memory } = this.#guest
    if (this.#disk === undefined || this.#disk.flushed === memory) task()
    else this.#waiting.push({ steps: memory.steps, task })
  }

  #flushed(disk: Disk, history: History): void {
    if (history.steps <= disk.flushed.steps) return
    disk.flushed = history
    const due = this.#waiting.filter(({ steps }) => steps <= history.steps)
    this.#waiting = this.#waiting.slice(due.length)
    for (const { task } of due) task()
  }
}
