/** Starts, kills and reads the processes of an example project. */
import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { environment } from '../../test-support/member-process.ts'

/** How long a test waits for one event. Several members start at once on a busy machine. */
const WAIT_MS_MAX = 180_000
const LOOK_MS = 50
/** How many characters from the end of each member's output an error shows. */
const TRANSCRIPT_CHARACTERS_MAX = 1_500

/** An example project whose imports resolve. */
export interface Project {
  /** The directory that contains `main.ts`. */
  readonly directory: string
  /** The program of Node, by default the one that runs the test. */
  readonly node?: string
  /** The options of Node that come before `main.ts`. */
  readonly nodeArguments: readonly string[]
  /** How often the test kills a member. */
  readonly kills: number
}

/** How one member is started, the first time and every later time. */
export interface MemberInit {
  /** @default 'main.ts' */
  readonly program?: string
  /** The arguments after the program. */
  readonly args?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

/** One member of an example: a working directory, and at most one process at a time. */
export class Member {
  /** The working directory of its processes, which holds all that it stores. */
  readonly directory: string
  /** The lines that all its processes have printed to standard output, oldest first. */
  readonly lines: string[] = []
  readonly #project: Project
  readonly #init: MemberInit
  #child: ChildProcessWithoutNullStreams | undefined
  #closed: Promise<unknown> = Promise.resolve()
  #startLineIndex = 0
  #transcript = ''

  constructor(project: Project, directory: string, init: MemberInit) {
    this.directory = directory
    this.#project = project
    this.#init = init
    mkdirSync(directory)
  }

  /** The lines that its latest process has printed to standard output. */
  get linesSinceStart(): readonly string[] {
    return this.lines.slice(this.#startLineIndex)
  }

  /** The end of its standard output and error, with a note for each start and end. */
  get transcript(): string {
    return this.#transcript
  }

  /** True if its process has ended, although the test did not kill it. */
  get hasCrashed(): boolean {
    return (this.#child?.exitCode ?? this.#child?.signalCode ?? null) !== null
  }

  /** Starts a process, which the kernel kills if the test ends first. */
  start(): void {
    assert.equal(this.#child, undefined, 'the member is already running')
    const { directory, node = process.execPath, nodeArguments } = this.#project
    const { program = 'main.ts', args = [], env } = this.#init
    const command = [node, ...nodeArguments, join(directory, program), ...args]
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', '--', ...command], {
      cwd: this.directory,
      env: { ...environment(), ...env },
    })
    this.#child = child
    this.#startLineIndex = this.lines.length
    this.#record('(started)')
    this.#closed = once(child, 'close').then(([code, signal]) => {
      this.#record(`(ended with ${code ?? signal})`)
    })
    child.stdin.on('error', (error) => this.#record(`(${error.message})`))
    createInterface(child.stderr).on('line', (line) => this.#record(line))
    createInterface(child.stdout).on('line', (line) => {
      this.lines.push(line)
      this.#record(line)
    })
  }

  /** Writes a line to the standard input of its process. */
  send(line: string): void {
    assert.ok(this.#child, 'the member is not running')
    this.#child.stdin.write(`${line}\n`)
  }

  /** Sends SIGKILL, and resolves when `lines` has all that the process printed. */
  async kill(): Promise<void> {
    this.#child?.kill('SIGKILL')
    this.#child = undefined
    await this.#closed
  }

  /** Empties the directory of a killed member, as a new disk would. */
  wipe(): void {
    assert.equal(this.#child, undefined, 'the member is still running')
    rmSync(this.directory, { recursive: true })
    mkdirSync(this.directory)
    this.#record('(directory emptied)')
  }

  #record(line: string): void {
    this.#transcript = `${this.#transcript}${line}\n`.slice(-TRANSCRIPT_CHARACTERS_MAX)
  }
}

/** The members of one run of an example. Disposal kills them and removes their directories. */
export class Members implements AsyncDisposable {
  readonly all: readonly Member[]
  readonly #folder = mkdtempSync(join(tmpdir(), 'example-'))

  /** Creates one member with an empty directory for each of `inits`, and starts none. */
  constructor(project: Project, inits: readonly MemberInit[]) {
    this.all = inits.map((init, index) => new Member(project, join(this.#folder, `${index}`), init))
  }

  /**
   * Polls `look` until it returns something other than `undefined` or `false`, and returns that.
   * Rejects with the output of all members if one crashes, `look` throws, or the time limit passes.
   * @param what - the awaited event, such as "a new leader"
   */
  async until<Found>(
    what: string,
    look: () => Found | undefined | false | Promise<Found | undefined | false>,
  ): Promise<Found> {
    const deadlineMs = performance.now() + WAIT_MS_MAX
    try {
      for (; ; await delay(LOOK_MS)) {
        assert.ok(!this.all.some(({ hasCrashed }) => hasCrashed), 'a member has crashed')
        assert.ok(performance.now() < deadlineMs, `${WAIT_MS_MAX} ms have passed`)
        const found = await look()
        if (found !== undefined && found !== false) return found
      }
    } catch (cause) {
      const outputs = this.all.map(({ transcript }, index) => `member ${index}:\n${transcript}`)
      throw new Error([`waited for ${what}: ${String(cause)}`, ...outputs].join('\n'), { cause })
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((member) => member.kill()))
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
