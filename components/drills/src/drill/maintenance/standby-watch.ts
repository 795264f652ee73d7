import { setTimeout } from 'node:timers/promises'
import { type StandbyFigures, StandbyRecord } from '../../core/standby-record.ts'

/** The pause between two samples. */
const PAUSE_MS = 250

type Sample = () => Promise<{
  readonly hosts: readonly string[]
  readonly protectedBy: readonly string[]
}>

/** Samples the standbys of a VM until it is stopped. The VM must be protected at the start. */
export class StandbyWatch {
  readonly #record = new StandbyRecord(Math.round(performance.now()))
  #isStopped = false

  /** @param sample - reads the VM's status. A rejection counts as time without a sample. */
  constructor(sample: Sample) {
    void this.#run(sample)
  }

  /** Returns the figures since the last call. */
  take(): StandbyFigures {
    return this.#record.take()
  }

  stop(): void {
    this.#isStopped = true
  }

  async #run(sample: Sample): Promise<void> {
    for (; !this.#isStopped; await setTimeout(PAUSE_MS)) {
      const vm = await sample().catch(() => undefined)
      if (vm === undefined) continue
      const found = { standbys: Math.max(vm.hosts.length - 1, 0), inSync: vm.protectedBy.length }
      this.#record.add(found, Math.round(performance.now()))
    }
  }
}
