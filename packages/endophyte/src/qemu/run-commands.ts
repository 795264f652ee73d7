import type { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { STATE_PATH } from '../core/qemu/qemu-descriptors.ts'
import type { QmpClient } from './qmp-client.ts'
import { PauseClient } from './pause-client.ts'

const SAVE = { filename: STATE_PATH, live: false } as const

/** The progress of pausing a guest and saving its devices to the state file. */
export interface StopAndSave {
  readonly stopped: Promise<unknown>
  readonly saved: Promise<unknown>
}

/**
 * The commands of each checkpoint. They go through the shim where there is one, and otherwise
 * through QMP. Either way they fail with QMP's errors, and settle after their STOP or RESUME event.
 */
export class RunCommands {
  readonly #qmp: QmpClient
  readonly #shim: PauseClient | undefined
  /** The number of STOP and RESUME events so far. */
  #events = 0

  constructor(qmp: QmpClient, shimSocket: Duplex | undefined) {
    this.#qmp = qmp
    this.#shim = shimSocket && new PauseClient(shimSocket)
    for (const name of ['STOP', 'RESUME'] as const) qmp.addEventListener(name, () => this.#events++)
  }

  /** @param isRunning - false for a paused guest, which the shim would refuse to stop */
  stopAndSave(isRunning = true): StopAndSave {
    const qmp = this.#qmp
    if (this.#shim === undefined || !isRunning) {
      const [stopped, saved] = qmp.pipeline([
        { execute: 'stop' },
        { execute: 'xen-save-devices-state', arguments: SAVE },
      ])
      return { stopped, saved }
    }
    const responses = this.#shim.stopAndSave()
    const stopped = this.#complete(responses.stopped, 'stop')
    const saved = Promise.all([responses.saved, stopped]).then(async ([isSaved, isByShim]) => {
      // A SHUTDOWN event from before the save is read in this turn, and forbids the resumption.
      await (isSaved && isByShim ? nextTurn() : qmp.execute('xen-save-devices-state', SAVE))
    })
    return { stopped, saved }
  }

  async continue(): Promise<void> {
    if (this.#shim === undefined) await this.#qmp.execute('cont')
    else await this.#complete(this.#shim.continue(), 'cont')
  }

  /** Waits for a request to the shim. Returns false if QMP had to carry it out instead. */
  async #complete(response: Promise<boolean>, command: 'stop' | 'cont'): Promise<boolean> {
    const events = this.#events
    const isDone = await response
    // The event comes on another socket, which is usually read in the same turn.
    if (isDone && this.#events === events) await nextTurn()
    // If it is later still, it precedes QMP's next response.
    if (isDone && this.#events === events) await this.#qmp.execute('query-status')
    if (!isDone) await this.#qmp.execute(command)
    return isDone
  }
}
