import { type ChildProcess, spawn } from 'node:child_process'
import { addAbortListener } from 'node:events'
import { finished } from 'node:stream/promises'

/** How much of the end of a child's standard error is kept, to explain its exit. */
const ERROR_BYTES_MAX = 16_384

/** How long a child may take to exit gracefully before it is killed. */
const STOP_MS_MAX = 5_000

export interface CliProcessInit {
  /** A wrapper command with its arguments, which executes the command line that follows. */
  readonly prefix: readonly string[]
  /** The arguments for `mycelium`. */
  readonly args: readonly string[]
  /** Its standard input. By default it is empty. */
  readonly input?: string
  /** A directory to put first in its $PATH. */
  readonly programFolder?: string
}

/** Runs `mycelium` as a user would, with the same Node and the same bundle or source. */
export class CliProcess {
  readonly #process: ChildProcess
  #errors = ''
  #output = ''
  /** Resolves once the standard output is closed. */
  readonly #closed: Promise<void>
  /** Resolves with the exit code or the signal. */
  readonly exited: Promise<number | string>

  constructor({ prefix, args, input, programFolder }: CliProcessInit) {
    const own = [process.execPath, ...process.execArgv, process.argv[1] ?? '']
    const [program = '', ...programArgs] = [...prefix, ...own, ...args]
    this.#process = spawn(program, programArgs, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: environment(programFolder),
      // In its own process group the child misses Ctrl-C, so this process can stop it in order.
      detached: true,
    })
    const { stdin, stdout, stderr } = this.#process
    stdin?.on('error', () => {}) // the exit code reports an early exit
    stdin?.end(input ?? '')
    stderr?.setEncoding('utf8').on('data', (part: string) => {
      this.#errors = `${this.#errors}${part}`.slice(-ERROR_BYTES_MAX)
    })
    stdout?.setEncoding('utf8').on('data', (part: string) => (this.#output += part))
    this.#closed = stdout ? finished(stdout) : Promise.resolve()
    this.exited = new Promise((resolve) => {
      this.#process.once('exit', (code, signal) => {
        resolve(code ?? signal ?? 'unknown')
      })
      this.#process.once('error', ({ message }) => {
        this.#errors = message
        resolve('not started')
      })
    })
  }

  get pid(): number | undefined {
    return this.#process.pid
  }

  /** The last lines of its standard error. */
  get errorLines(): readonly string[] {
    return this.#errors.trim().split('\n')
  }

  /** Whether its output, or the end of its standard error, matches so far. */
  hasSaid(pattern: RegExp): boolean {
    return pattern.test(this.#output) || pattern.test(this.#errors)
  }

  /** The last line of its standard error. */
  get complaint(): string {
    return this.errorLines.at(-1) ?? ''
  }

  /** Resolves with its output. Rejects unless it exits with 0. An abort kills the process. */
  async result(signal: AbortSignal): Promise<string> {
    using _ = addAbortListener(signal, () => this.kill())
    const ended = await this.exited
    signal.throwIfAborted()
    await this.#closed
    if (ended !== 0) throw new Error(`it ended with ${ended}: ${this.complaint}`)
    return this.#output
  }

  kill(): void {
    this.#process.kill('SIGKILL')
  }

  /** Pauses or resumes the process. */
  freeze(isFrozen: boolean): void {
    this.#process.kill(isFrozen ? 'SIGSTOP' : 'SIGCONT')
  }

  /** Asks it to end, waits, and kills it if it does not. Idempotent. */
  async stop(): Promise<void> {
    this.#process.kill('SIGTERM')
    const timer = setTimeout(() => {
      this.kill()
    }, STOP_MS_MAX)
    await this.exited
    clearTimeout(timer)
  }
}

/** Returns the environment without the variables that configure this machine's own node. */
function environment(programFolder: string | undefined): NodeJS.ProcessEnv {
  const variables = Object.entries(process.env).filter(([name]) => !name.startsWith('MYCELIUM_'))
  const { PATH = '', ...others } = Object.fromEntries(variables)
  return { ...others, PATH: programFolder === undefined ? PATH : `${programFolder}:${PATH}` }
}
