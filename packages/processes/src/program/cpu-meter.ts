import { readFileSync } from 'node:fs'

/** The unit of the times in `/proc`, which is the same on x86-64 and arm64. */
const TICK_MS = 10
/**
 * The CPU time that the engine may need per byte of a module. It compiles each function at its
 * first call, on the program's thread, where that cannot be told from the program's own work.
 */
const COMPILE_MS_PER_BYTE = 200 / 2 ** 20
/** The CPU time for loading a module, and for taking or restoring the largest snapshot. */
const HOST_MS_MAX = 60_000

/** Samples the CPU time of a program's thread from another thread. It never counts too much. */
export class CpuMeter {
  readonly #computeMsMax: number
  #step: number | undefined
  #stepStartMs = 0

  constructor(init: { readonly computeMsMax: number; readonly moduleBytes: number }) {
    this.#computeMsMax = init.computeMsMax + init.moduleBytes * COMPILE_MS_PER_BYTE
  }

  /**
   * True if the thread has spent too much on its current step.
   * @param steps - the shared counter, which is odd while the program's own code runs
   */
  isExceeded(statPath: string, steps: Int32Array): boolean {
    const step = Atomics.load(steps, 0)
    const usedMs = readCpuMs(statPath)
    if (usedMs === undefined || step !== Atomics.load(steps, 0)) return false
    if (step !== this.#step) [this.#step, this.#stepStartMs] = [step, usedMs]
    return usedMs - this.#stepStartMs > (step & 1 ? this.#computeMsMax : HOST_MS_MAX) + TICK_MS
  }
}

function readCpuMs(statPath: string): number | undefined {
  try {
    const text = readFileSync(statPath, 'latin1')
    // The user and system times are the fields 14 and 15. The second field can contain spaces.
    const [user, system] = text
      .slice(text.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11)
    return (Number(user) + Number(system)) * TICK_MS
  } catch {
    // The thread has just ended, or no descriptor is free. The next sample makes up for this one.
    return undefined
  }
}
