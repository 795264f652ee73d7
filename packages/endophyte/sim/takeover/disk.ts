/** One host's copy of the guest's disk. Only what is flushed survives its process. */
import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { DiskState } from '../../src/core/disk/disk-state.ts'
import { type Guest, type History, NEW_GUEST } from './judge.ts'
import { after } from './events.ts'
import type { Scenario } from './scenario.ts'

/** How often a request looks whether a hung disk works again. */
const HUNG_POLL_MS = 50

export class Disk {
  state: DiskState = { kind: 'incomplete' }
  flushed: History = NEW_GUEST
  isHung = false
  /** The time that a slow disk adds to each flush. */
  syncMs = 0

  /** Runs a task once the disk has done a flush. A healthy disk runs it at once. */
  whenSynced(clock: Clock, task: () => void): void {
    if (this.isHung) after(clock, HUNG_POLL_MS, () => this.whenSynced(clock, task))
    else if (this.syncMs > 0) after(clock, this.syncMs, task)
    else task()
  }
}

/** The flushes of a running guest, as in `disk/served-disk.ts`. */
export class Flusher {
  readonly #scenario: Scenario
  readonly #clock: Clock
  readonly #guest: Guest
  readonly #disk: Disk | undefined
  /** When the flush that is under way began. */
  waitsSince: MonotonicMs | undefined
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
    if (this.waitsSince !== undefined) return
    this.waitsSince = this.#clock.now()
    const disk = this.#disk
    after(this.#clock, 1 + world.random.below(setup.flushMsMax), () => {
      disk.whenSynced(this.#clock, () => {
        this.waitsSince = undefined
        this.#flushed(disk, memory)
        if (disk.flushed !== this.#guest.memory) this.flush(true)
      })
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
