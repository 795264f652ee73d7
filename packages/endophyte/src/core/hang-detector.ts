/**
 * Tells a QEMU that hangs from one that is slow, without I/O. A slow QEMU has a thread that runs,
 * waits for a CPU or waits for the kernel, or it waits for its disk. One that hangs has none of it.
 */

/**
 * So many samples in a row, a second apart, make a hang. Samples are counted instead of time, so
 * that a pause of the whole machine counts for nothing.
 */
export const HUNG_SAMPLES = 10

/** Of a QEMU that has not answered a command yet. */
export interface QemuSample {
  /** The content of `/proc/PID/task/TID/stat` for each of its threads; see proc_pid_stat(5). */
  readonly threads: readonly string[]
  /** It may be waiting for a request to its disk. */
  readonly mayWaitForDisk: boolean
}

/** Stopped by a signal, or by a debugger. */
const STOPPED = ['T', 't']
const SLEEPING = 'S'
/** Of `utime` among the fields behind the name of the thread; `stime` follows it. */
const UTIME_INDEX = 11

export class HangDetector {
  #samples = 0
  #cpuTicks: number | undefined

  get isHung(): boolean {
    return this.#samples >= HUNG_SAMPLES
  }

  answered(): void {
    this.#samples = 0
    this.#cpuTicks = undefined
  }

  silent({ threads, mayWaitForDisk }: QemuSample): void {
    const fields = threads.map((line) => line.slice(line.lastIndexOf(')') + 2).split(' '))
    const cpuTicks = fields
      .flatMap((one) => one.slice(UTIME_INDEX, UTIME_INDEX + 2))
      .reduce((sum, ticks) => sum + Number(ticks), 0)
    const states = fields.map(([state = '']) => state)
    // Workers that the kernel runs inside of the process may sleep on through a stop.
    const isStopped = states.some((state) => STOPPED.includes(state))
    const isAsleep = states.length > 0 && states.every((state) => state === SLEEPING)
    const hasRun = cpuTicks !== (this.#cpuTicks ?? cpuTicks)
    const isStuck = !hasRun && (isStopped || (isAsleep && !mayWaitForDisk))
    this.#samples = isStuck ? this.#samples + 1 : 0
    this.#cpuTicks = cpuTicks
  }
}
