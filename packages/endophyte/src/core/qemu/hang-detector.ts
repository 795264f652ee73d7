/**
 * Distinguishes a hung QEMU from a slow one, without I/O. A slow QEMU has a thread that runs or
 * waits for a CPU or the kernel, or it waits for its disk. A hung one does none of these.
 */

/**
 * This many consecutive samples, a second apart, count as a hang. Counting samples instead of time
 * means that a pause of the whole machine is ignored.
 */
export const HUNG_SAMPLES = 10

/** A sample of a QEMU that has not yet answered a command. */
export interface QemuSample {
  /** The content of `/proc/PID/task/TID/stat` for each of its threads; see proc_pid_stat(5). */
  readonly threads: readonly string[]
  /** True if QEMU may be waiting for a disk request. */
  readonly mayWaitForDisk: boolean
}

/** The thread states for "stopped by a signal" and "stopped by a debugger". */
const STOPPED = ['T', 't']
const SLEEPING = 'S'
/** The index of `utime` among the fields after the thread's name. `stime` follows it. */
const UTIME_INDEX = 11

const fieldsOf = (stat: string): string[] => stat.slice(stat.lastIndexOf(')') + 2).split(' ')

/** Returns the CPU time in these `stat` files of threads, in hundredths of a second. */
export function cpuTicksIn(threads: readonly string[]): number {
  return threads
    .flatMap((stat) => fieldsOf(stat).slice(UTIME_INDEX, UTIME_INDEX + 2))
    .reduce((sum, ticks) => sum + Number(ticks), 0)
}

export class HangDetector {
  #samples = 0
  #cpuTicks: number | undefined

  get isHung(): boolean {
    return this.#samples >= HUNG_SAMPLES
  }

  /** True if the last sample has found QEMU stuck. */
  get isStuck(): boolean {
    return this.#samples > 0
  }

  answered(): void {
    this.#samples = 0
    this.#cpuTicks = undefined
  }

  silent({ threads, mayWaitForDisk }: QemuSample): void {
    const cpuTicks = cpuTicksIn(threads)
    const states = threads.map((stat) => fieldsOf(stat)[0] ?? '')
    // Kernel workers inside the process may stay asleep while it is stopped.
    const isStopped = states.some((state) => STOPPED.includes(state))
    const isAsleep = states.length > 0 && states.every((state) => state === SLEEPING)
    const hasRun = cpuTicks !== (this.#cpuTicks ?? cpuTicks)
    const isStuck = !hasRun && (isStopped || (isAsleep && !mayWaitForDisk))
    this.#samples = isStuck ? this.#samples + 1 : 0
    this.#cpuTicks = cpuTicks
  }
}
