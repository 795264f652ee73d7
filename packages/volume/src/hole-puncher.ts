import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { embed } from '@mycelium/interface/embed'

const SCRIPT = embed('./punch-holes.sh', import.meta.url)

/**
 * Punches holes in a file. Node has no fallocate(2), so this uses util-linux's `fallocate`. The
 * helper shell starts with the first hole, and exits whenever this process does.
 */
export class HolePuncher {
  readonly #fd: number
  #shell: ChildProcess | undefined
  #isBroken = false
  /** The callbacks of pending requests, in order. */
  readonly #waiting: ((isHole: boolean) => void)[] = []

  constructor(fd: number) {
    this.#fd = fd
  }

  /**
   * Resolves to false if the program is missing, the file system has no holes, or the shell died.
   */
  punch(position: number, length: number): Promise<boolean> {
    if (this.#isBroken) return Promise.resolve(false)
    this.#shell ??= this.#start()
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
      this.#shell?.stdin?.write(`${position} ${length}\n`)
    })
  }

  #start(): ChildProcess {
    const shell = spawn('sh', ['-c', SCRIPT], { stdio: ['pipe', 'pipe', 'ignore', this.#fd] })
    const end = (): void => {
      this.#isBroken = true
      for (const resolve of this.#waiting.splice(0)) resolve(false)
    }
    shell.once('error', end)
    shell.once('close', end)
    shell.stdin?.on('error', end)
    if (shell.stdout !== null) {
      createInterface({ input: shell.stdout }).on('line', (line) => {
        this.#waiting.shift()?.(line === 'yes')
      })
    }
    return shell
  }

  /** Settles when the shell has exited. */
  async close(): Promise<void> {
    const shell = this.#shell
    if (shell === undefined || this.#isBroken) return
    await new Promise<void>((resolve) => {
      shell.once('close', () => resolve())
      shell.stdin?.end()
    })
  }
}
