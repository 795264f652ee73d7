/** Runs a shell line at a pseudo-terminal, which script(1) of util-linux provides. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { EventEmitter, once } from 'node:events'
import { stripVTControlCharacters } from 'node:util'

interface TerminalInit {
  /** A program, with its arguments, that runs the terminal on a simulated machine. */
  readonly prefix?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
}

export class Terminal implements AsyncDisposable {
  readonly #child: ChildProcessWithoutNullStreams
  readonly #changes = new EventEmitter()
  #output = ''
  #isClosed = false
  /** Resolves to the exit code of the line. */
  readonly exited: Promise<number | null>

  constructor(line: string, { prefix = [], env, cwd }: TerminalInit = {}) {
    const [program = '', ...args] = [...prefix, 'script', '-qefc', line, '/dev/null']
    this.#child = spawn(program, args, { cwd, env: { ...process.env, SHELL: '/bin/sh', ...env } })
    this.#child.stdin.on('error', () => {}) // the line has ended
    this.#child.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text
      this.#changes.emit('change')
    })
    this.exited = once(this.#child, 'close').then(() => {
      this.#isClosed = true
      this.#changes.emit('change')
      return this.#child.exitCode
    })
  }

  /** Everything that the terminal has shown. */
  get shown(): string {
    return stripVTControlCharacters(this.#output).replaceAll('\r', '')
  }

  type(keys: string): void {
    this.#child.stdin.write(keys)
  }

  /** Waits until the terminal shows a text. Rejects if the line ends without it. */
  async until(pattern: RegExp): Promise<RegExpExecArray> {
    for (;;) {
      const found = pattern.exec(this.shown)
      if (found) return found
      if (this.#isClosed) throw new Error(`${pattern} is not in:\n${this.shown}`)
      await once(this.#changes, 'change')
    }
  }

  /** Presses Ctrl-C, and waits for the end. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.type('\u0003')
    await this.exited
  }
}
