import { readdir, readFile } from 'node:fs/promises'
import { HangDetector } from '../core/qemu/hang-detector.ts'
import type { Qemu } from './qemu.ts'

/** Checks whether a QEMU responds: the I/O shell around {@link HangDetector}. */
export class HangCheck {
  readonly #qemu: Pick<Qemu, 'pid' | 'qmp'>
  readonly #isPaused: () => boolean
  readonly #detector = new HangDetector()
  #isAsked = false

  /** @param isPaused - returns true while QEMU is stopped on purpose, which is no hang */
  constructor(qemu: Pick<Qemu, 'pid' | 'qmp'>, isPaused: () => boolean) {
    this.#isPaused = isPaused
    this.#qemu = qemu
  }

  get isStuck(): boolean {
    return this.#detector.isStuck
  }

  /** Takes one sample. Call it once a second while {@link isStuck}, and no more often otherwise. */
  async isHung(mayWaitForDisk: boolean): Promise<boolean> {
    if (this.#isPaused()) this.#detector.answered()
    else if (this.#isAsked) {
      const threads = await readThreads(this.#qemu.pid)
      this.#detector.silent({ threads, mayWaitForDisk })
    } else {
      this.#detector.answered()
      void this.#ask()
    }
    return this.#isAsked && this.#detector.isHung
  }

  async #ask(): Promise<void> {
    this.#isAsked = true
    try {
      await this.#qemu.qmp.execute('query-status')
    } catch {
      // QEMU is gone, which its exit event reports.
    }
    this.#isAsked = false
  }
}

/** Reads each thread's `stat`. Returns none if a thread ends meanwhile or /proc is unreadable. */
async function readThreads(pid: number): Promise<readonly string[]> {
  const folder = `/proc/${pid}/task`
  try {
    const threads = await readdir(folder)
    return await Promise.all(threads.map((id) => readFile(`${folder}/${id}/stat`, 'latin1')))
  } catch {
    return []
  }
}
