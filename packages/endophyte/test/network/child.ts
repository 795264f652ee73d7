/** Starts child processes for tests and exchanges messages with them. */
import { type ChildProcess, spawn } from 'node:child_process'

/** The time limit for one wait. A busy machine takes twenty seconds to boot a guest. */
const PATIENCE_MS = 60_000
/** The time that a child has to exit cleanly before it is killed. */
const END_MS_MAX = 5_000

/** A child process, with the messages that it has sent and ways to wait for them. */
export class Child<Told> implements AsyncDisposable {
  readonly process: ChildProcess
  readonly told: Told[] = []
  readonly #name: string
  readonly #checks = new Set<() => void>()
  readonly #exited: Promise<void>
  #errors = ''

  /** @param line - the command and its arguments; the child exits when its IPC channel closes */
  constructor(name: string, line: readonly string[]) {
    const [command = '', ...args] = line
    this.#name = name
    this.process = spawn(command, args, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
    this.#exited = new Promise((resolve) => this.process.once('exit', () => resolve()))
    this.process.stderr?.on('data', (text: Buffer) => (this.#errors += text.toString()))
    this.process.on('message', (message) => {
      this.told.push(message as Told)
      for (const check of [...this.#checks]) check()
    })
  }

  /** Waits until `find` returns a value for the messages received so far. */
  async until<Found>(
    what: string,
    find: (told: readonly Told[]) => Found | undefined,
  ): Promise<Found> {
    const { promise, resolve, reject } = Promise.withResolvers<Found>()
    const check = (): void => {
      const found = find(this.told)
      if (found !== undefined) resolve(found)
    }
    const timer = setTimeout(() => {
      const last = JSON.stringify(this.told.slice(-12))
      reject(new Error(`${this.#name}: no ${what}; told ${last}; ${this.#errors}`))
    }, PATIENCE_MS)
    this.#checks.add(check)
    check()
    try {
      return await promise
    } finally {
      this.#checks.delete(check)
      clearTimeout(timer)
    }
  }

  /** Sends a command, and returns the child's next message. */
  async ask(command: object): Promise<Told> {
    const before = this.told.length
    this.process.send(command)
    return await this.until(`answer to ${JSON.stringify(command)}`, (told) => told[before])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.process.connected) this.process.disconnect()
    const timer = setTimeout(() => this.process.kill('SIGKILL'), END_MS_MAX)
    await this.#exited
    clearTimeout(timer)
  }
}
