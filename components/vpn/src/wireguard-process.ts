/** Runs wireguard-go in namespaces that end with this process. See ADR 0097. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import type { Clock } from '@mycelium/interface'
import { embed } from '@mycelium/interface/embed'
import { pause, unlessAborted, withTimeout } from '@mycelium/interface/system'

/** The name of WireGuard's interface in the namespace. */
export const INTERFACE = 'mycelium-inner'
/** How long the start or a request may take, even on a busy machine. */
const ANSWER_MS_MAX = 20_000
const POLL_INTERVAL_MS = 20
const STDERR_CHARS_MAX = 1_024

const SETPRIV = ['setpriv', '--no-new-privs', '--pdeathsig=KILL']
const UNSHARE = ['unshare', '--net', '--ipc', '--pid', '--mount-proc', '--kill-child']
const SET_UP = embed('./run-wireguard.sh', import.meta.url)

function environment(): NodeJS.ProcessEnv {
  return { PATH: `${process.env['PATH']}:/usr/sbin:/sbin`, WG_PROCESS_FOREGROUND: '1' }
}

const lastLineOf = (text: string): string => text.trim().split('\n').at(-1) ?? ''

export class WireGuardProcess implements AsyncDisposable {
  readonly #clock: Clock
  readonly #child: ChildProcess
  readonly #ended = new AbortController()
  readonly #closed: Promise<void>
  #socket: Socket | undefined
  #lines: AsyncIterator<string, undefined> | undefined

  /** @param command - the command of `prepareWireGuardProgram` */
  constructor(clock: Clock, command: readonly string[]) {
    this.#clock = clock
    const shell = ['sh', '-ec', SET_UP, ...command, INTERFACE]
    const [program = '', ...args] = [...SETPRIV, ...UNSHARE, ...shell]
    this.#child = spawn(program, args, {
      cwd: '/',
      env: environment(),
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    let stderr = ''
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-STDERR_CHARS_MAX)
    })
    this.#closed = once(this.#child, 'close').then(
      () => this.#ended.abort(new Error(lastLineOf(stderr) || 'wireguard-go has exited')),
      (error: unknown) => this.#ended.abort(error),
    )
  }

  /**
   * Waits for the control socket. It is opened only once, before any packet arrives, so a
   * compromised process cannot put another in its place.
   */
  async start(): Promise<void> {
    const root = `/proc/${this.#child.pid}/root`
    await this.#inTime(async (signal) => {
      for (; !signal.aborted; await pause(POLL_INTERVAL_MS, signal, this.#clock)) {
        const socket = connect(`${root}/run/wireguard/${INTERFACE}.sock`)
        if (!(await once(socket, 'connect').catch(() => false))) continue
        this.#socket = socket.on('error', (error) => this.#ended.abort(error))
        this.#lines = createInterface(socket)[Symbol.asyncIterator]()
        return
      }
    })
  }

  /** Moves an interface of this process's network namespace to that of WireGuard. */
  async adopt(name: string): Promise<void> {
    await this.#ip([], [`link set ${name} netns ${this.#child.pid}`])
  }

  /** Runs commands of ip(8) in WireGuard's network namespace. */
  async configure(lines: readonly string[]): Promise<void> {
    await this.#ip(['nsenter', `--net=/proc/${this.#child.pid}/ns/net`], lines)
  }

  /**
   * Sends one request at a time (https://www.wireguard.com/xplatform/).
   * @returns the lines of the response
   */
  async request(operation: 'get' | 'set', lines: readonly string[] = []): Promise<string[]> {
    return await this.#inTime(async () => {
      this.#socket?.write([`${operation}=1`, ...lines, '', ''].join('\n'))
      const next = async () => (await this.#lines?.next())?.value
      const response: string[] = []
      for (let line = await next(); line; line = await next()) response.push(line)
      const status = response.pop()
      if (status === 'errno=0') return response
      const [errno] = /^errno=-?\d+$/.exec(status ?? '') ?? []
      throw new Error(`wireguard-go has ${errno ? `refused a request with ${errno}` : 'exited'}`)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket?.destroy()
    this.#child.kill('SIGKILL')
    await this.#closed
  }

  async #ip(prefix: readonly string[], lines: readonly string[]): Promise<void> {
    const [program, ...args] = [...prefix, 'ip', '-batch', '-']
    await this.#inTime(async (signal) => {
      const running = promisify(execFile)(program, args, { signal, env: environment() })
      // The exit status reports a program that has not read its input.
      running.child.stdin?.on('error', () => {}).end(`${lines.join('\n')}\n`)
      await running
    })
  }

  async #inTime<Result>(work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const limit = { clock: this.#clock, ms: ANSWER_MS_MAX, signal: this.#ended.signal }
    limit.signal.throwIfAborted()
    return await withTimeout(limit, (signal) => unlessAborted(work(signal), signal))
  }
}

/** Converts a key from base64 to the form of requests. */
export const hexOf = (key: string): string => Buffer.from(key, 'base64').toString('hex')
