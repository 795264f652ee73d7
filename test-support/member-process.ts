/** The servers of benchmarks. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'

/** Whatever ends the benchmark ends the members. */
const LEASH = ['--pdeathsig', 'KILL', '--']

/** How long a member may take to start or to come back, in milliseconds. */
const READY_MS_MAX = 60_000
const LOOK_MS = 20

/** Of what a member said before it ended, in characters. */
const COMPLAINT_MAX = 300

/** Below those that the kernel gives to outgoing connections: a restart finds its port free. */
const PORT_MIN = 20_000
const PORTS = 12_000
const PORT_TRIES = 1_000

/** A member as a process of its own. */
export class MemberProcess {
  readonly pid: number
  readonly #child: ChildProcess
  readonly #logFile: string

  /** @param logFile - gets what the process says, after what is in it */
  constructor(command: readonly string[], logFile: string) {
    const log = openSync(logFile, 'a')
    this.#child = spawn('setpriv', [...LEASH, ...command], {
      stdio: ['ignore', log, log],
      env: environment(),
    })
    closeSync(log)
    this.#child.on('error', () => {}) // there is no pid then
    this.#logFile = logFile
    if (this.#child.pid === undefined) throw new Error('setpriv cannot be run')
    this.pid = this.#child.pid // setpriv becomes the command
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null
  }

  /** Waits until `look` is content; what it throws counts as not yet. */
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

/** Ours, without what would configure a member: all run as they come. */
export function environment(): NodeJS.ProcessEnv {
  const configures = /^(?:ETCD|MYCELIUM)_/
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !configures.test(name)))
}

/** Ports of 127.0.0.1 where nobody listens now, all different. */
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
