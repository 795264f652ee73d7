/** Runs the server processes of benchmarks. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

/** The options of setpriv that make a member die with the benchmark. */
const LEASH = ['--pdeathsig', 'KILL', '--']

/** How long a member may take to start or restart. */
const READY_MS_MAX = 60_000
const LOOK_MS = 20

/** How many characters from the end of a member's log an error shows. */
const COMPLAINT_MAX = 300

/**
 * The first port to try. The range is below the ephemeral ports, so a restarted member finds its
 * port free.
 */
const PORT_MIN = 20_000
const PORTS = 12_000
const PORT_TRIES = 1_000

/** A cluster member that runs as a separate process. */
export class MemberProcess {
  readonly pid: number
  readonly #child: ChildProcess
  readonly #logFile: string

  /** @param logFile - the file to which the process's output is appended */
  constructor(command: readonly string[], logFile: string) {
    const log = openSync(logFile, 'a')
    this.#child = spawn('setpriv', [...LEASH, ...command], {
      stdio: ['ignore', log, log],
      env: environment(),
    })
    closeSync(log)
    this.#child.on('error', () => {}) // A failed spawn leaves no pid, which is checked below.
    this.#logFile = logFile
    if (this.#child.pid === undefined) throw new Error('setpriv cannot be run')
    this.pid = this.#child.pid // setpriv execs the command, so the pid stays the same.
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  /**
   * Polls `look` until it resolves. Rejects if the process exits or the time limit passes first.
   */
  async untilReady(look: () => Promise<unknown>): Promise<void> {
    const deadlineMs = performance.now() + READY_MS_MAX
    for (;;) {
      try {
        return void (await look())
      } catch (cause) {
        if (this.hasEnded || performance.now() > deadlineMs) {
          const complaint = readFileSync(this.#logFile, 'utf8').trim().slice(-COMPLAINT_MAX)
          throw new Error(`a member did not become ready: ${complaint}`, { cause })
        }
      }
      await delay(LOOK_MS)
    }
  }

  async kill(): Promise<void> {
    if (this.hasEnded) return
    const exited = once(this.#child, 'exit')
    this.#child.kill('SIGKILL')
    await exited
  }
}

/**
 * Returns our environment without the variables that configure a member, so that all use their
 * defaults.
 */
export function environment(): NodeJS.ProcessEnv {
  const configures = /^(?:ETCD|MYCELIUM)_/
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !configures.test(name)))
}

/** Returns `count` distinct ports that are currently free on 127.0.0.1. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports = new Set<number>()
  for (let tries = 0; ports.size < count; tries++) {
    if (tries === PORT_TRIES) throw new Error(`no ${count} free ports from ${PORT_MIN} on`)
    const port = PORT_MIN + Math.floor(Math.random() * PORTS)
    if (await isFree(port)) ports.add(port)
  }
  return [...ports]
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer()
  return await new Promise((resolve) => {
    server.on('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
