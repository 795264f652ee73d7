import { closeSync, openSync, readSync } from 'node:fs'
import { cpuTicksIn } from '../core/qemu/hang-detector.ts'

/** The first polls block briefly, because timers have 1 ms resolution and a guest idles sooner. */
const FAST_POLL_MS = 0.1
const FAST_POLLS_MAX = 6
/** The state follows the id and a name of at most 16 bytes: see proc_pid_stat(5). */
const STAT_BYTES = 48
/** The CPU times are among the first 15 fields. */
const TIMES_BYTES = 384
const MS_PER_TICK = 10
const NAME_END = 0x29
const RUNNING = 0x52

/** Detects when a guest is idle, from the scheduler state of its vCPU threads. */
export class VcpuWatch implements Disposable {
  readonly #fds: number[] = []
  readonly #stat = new Uint8Array(STAT_BYTES)
  readonly #sleepCell = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))

  /** If the threads cannot be inspected, the guest never counts as idle. */
  constructor(pid: number, threads: readonly number[]) {
    try {
      for (const thread of threads)
        this.#fds.push(openSync(`/proc/${pid}/task/${thread}/stat`, 'r'))
    } catch {
      this[Symbol.dispose]()
    }
  }

  /** Calls back once when no vCPU is runnable, possibly at once. Returns a cancel function. */
  whenIdle(callback: () => void): () => void {
    let cancel = (): void => {}
    const poll = (polls: number): void => {
      if (this.isIdle()) return callback()
      if (polls < FAST_POLLS_MAX) {
        const turn = setImmediate(() => {
          Atomics.wait(this.#sleepCell, 0, 0, FAST_POLL_MS)
          poll(polls + 1)
        })
        cancel = () => clearImmediate(turn)
      } else {
        const timer = setTimeout(poll, 1, polls)
        cancel = () => clearTimeout(timer)
      }
    }
    poll(0)
    return () => cancel()
  }

  [Symbol.dispose](): void {
    for (const fd of this.#fds.splice(0)) closeSync(fd)
  }

  isIdle(): boolean {
    try {
      return this.#fds.length > 0 && !this.#fds.some((fd) => this.#isRunning(fd))
    } catch {
      return false // QEMU is gone, which its exit event reports
    }
  }

  /** Returns the CPU time that the vCPUs have used, or 0 if that is unknown. */
  usedMs(): number {
    const bytes = Buffer.allocUnsafe(TIMES_BYTES)
    const statOf = (fd: number): string =>
      bytes.toString('latin1', 0, readSync(fd, bytes, 0, TIMES_BYTES, 0))
    try {
      return cpuTicksIn(this.#fds.map(statOf)) * MS_PER_TICK
    } catch {
      return 0 // QEMU is gone, which its exit event reports
    }
  }

  #isRunning(fd: number): boolean {
    const length = readSync(fd, this.#stat, 0, STAT_BYTES, 0)
    return this.#stat[this.#stat.lastIndexOf(NAME_END, length - 1) + 2] === RUNNING
  }
}
