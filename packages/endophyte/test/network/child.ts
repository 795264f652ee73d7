import { type ChildProcess, spawn } from 'node:child_process'

/** Bound on one wait: a busy machine boots a guest in twenty seconds. */
const PATIENCE_MS = 60_000
/** For a child to end in order; then it is killed. */
const END_MS_MAX = 5_000

/** A child process, what it told, and who waits for that. */
export class Child<Told> implements AsyncDisposable {
  readonly process: ChildProcess
  readonly told: Told[] = []
  readonly #name: string
  readonly #checks = new Set<() => void>()
  readonly #exited: Promise<void>
  #errors = ''

  /** @param line - command and arguments; it ends when its channel to us closes */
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

  /** Waits until `find` finds something in what it told. */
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

  /** Sends it a command, and waits for what it tells next. */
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
