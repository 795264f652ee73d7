import { closeSync, openSync, readSync } from 'node:fs'

/** Timers know whole milliseconds, and a guest that has answered is idle within a part of one. */
const NAP_MS = 0.1
const NAPS_MAX = 6
/** The state comes behind a number and a name of 16 bytes at most: proc_pid_stat(5). */
const STAT_BYTES = 48
const NAME_END = 0x29
const RUNNING = 0x52

/** Tells when a guest has nothing to do, by what the kernel says of the threads of its vCPUs. */
export class VcpuWatch implements Disposable {
  readonly #fds: number[] = []
  readonly #stat = new Uint8Array(STAT_BYTES)
  readonly #pillow = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))

  /** Where the threads cannot be looked at, the guest is never idle. */
  constructor(pid: number, threads: readonly number[]) {
    try {
      for (const thread of threads)
        this.#fds.push(openSync(`/proc/${pid}/task/${thread}/stat`, 'r'))
    } catch {
      this[Symbol.dispose]()
    }
  }

  /** Calls back once, perhaps at once, when no vCPU runs or wants to. @returns what cancels it */
  whenIdle(callback: () => void): () => void {
    let cancel = (): void => {}
    const look = (naps: number): void => {
      if (this.#isIdle()) return callback()
      if (naps < NAPS_MAX) {
        const turn = setImmediate(() => {
          Atomics.wait(this.#pillow, 0, 0, NAP_MS)
          look(naps + 1)
        })
        cancel = () => clearImmediate(turn)
      } else {
        const timer = setTimeout(look, 1, naps)
        cancel = () => clearTimeout(timer)
      }
    }
    look(0)
    return () => cancel()
  }

  [Symbol.dispose](): void {
    for (const fd of this.#fds.splice(0)) closeSync(fd)
  }

  #isIdle(): boolean {
    try {
      return this.#fds.length > 0 && !this.#fds.some((fd) => this.#isRunning(fd))
    } catch {
      return false // QEMU is gone, which its exit tells
    }
  }

  #isRunning(fd: number): boolean {
    const length = readSync(fd, this.#stat, 0, STAT_BYTES, 0)
    return this.#stat[this.#stat.lastIndexOf(NAME_END, length - 1) + 2] === RUNNING
  }
}
