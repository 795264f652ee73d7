import { type ChildProcess, spawn } from 'node:child_process'

/** How much of the end of a child's standard error is kept, to explain its exit. */
const ERROR_BYTES_MAX = 4096

/** How children are started: Node's own arguments, and the program's file. */
export interface Program {
  readonly path: string
  readonly nodeArguments: readonly string[]
  /**
   * A wrapper command with its arguments, which executes or starts Node.
   * @default none
   */
  readonly prefix?: readonly string[]
}

/** Returns this process's own program: the bundle, or the source if that is being run. */
export function ownProgram(): Program {
  return { path: process.argv[1] ?? '', nodeArguments: process.execArgv }
}

/** How long a child may take to exit gracefully before it is killed. */
export const STOP_MS_MAX = 5_000

/** A child process that runs a `mycelium internal` subcommand, with typed IPC. */
export class Child<Command extends object, Event extends { readonly type: string }> {
  readonly #process: ChildProcess
  #errors = ''
  /** Settles when the process is gone. */
  readonly exited: Promise<void>

  constructor(args: readonly string[], listener: (event: Event) => void, program?: Program) {
    const { path, nodeArguments, prefix = [] } = program ?? ownProgram()
    const line = [...prefix, process.execPath, ...nodeArguments, path, 'internal', ...args]
    const [command = '', ...commandArgs] = line
    this.#process = spawn(command, commandArgs, {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      serialization: 'advanced',
      // In its own process group the child misses Ctrl-C, so this process can stop it in order.
      detached: true,
    })
    this.#process.on('message', (event) => {
      listener(event as Event)
    })
    this.#process.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#errors = `${this.#errors}${text}`.slice(-ERROR_BYTES_MAX)
    })
    this.exited = new Promise((resolve) => {
      this.#process.once('exit', () => {
        resolve()
      })
      this.#process.once('error', () => {
        resolve()
      })
    })
  }

  get pid(): number {
    return this.#process.pid ?? 0
  }

  /** The last line of its standard error. */
  get complaint(): string {
    return this.#errors.trim().split('\n').at(-1) ?? ''
  }

  tell(command: Command): void {
    // Send errors are ignored, since `exited` reports a dying child.
    if (this.#process.connected) this.#process.send(command, () => {})
  }

  kill(signal: NodeJS.Signals): void {
    this.#process.kill(signal)
  }

  /** Closes the IPC channel and waits for the exit. Kills the child after a timeout. Idempotent. */
  async stop(): Promise<void> {
    if (this.#process.connected) this.#process.disconnect()
    const timer = setTimeout(() => {
      this.kill('SIGKILL')
    }, STOP_MS_MAX)
    await this.exited
    clearTimeout(timer)
  }
}
