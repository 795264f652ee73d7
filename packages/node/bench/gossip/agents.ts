/** A network of processes whose logs tell what each believes about the others. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { untilEnd } from '@mycelium/component/cli'
import { environment } from '@mycelium/test-support/member-process'

const POLL_INTERVAL_MS = 20
const WAIT_MS_MAX = 180_000

/** What one line of a log says: that the process has started, or whether a member is alive. */
export type News = 'started' | { readonly member: string; readonly isAlive: boolean } | undefined

/** How one implementation is started and observed. */
export interface Product {
  /** Prepares a node while the first one runs, and returns its name in logs and its command. */
  prepare(index: number): Promise<{ readonly name: string; readonly command: readonly string[] }>
  read(line: string): News
}

export interface Agent {
  readonly name: string
  readonly child: ChildProcess
  readonly alive: Set<string>
  /** When it last heard news of each member. */
  readonly heardAt: Map<string, number>
  /** Every member that it has ever declared failed. */
  readonly accused: Set<string>
  readonly spawnedAt: number
  isStarted: boolean
}

export async function until(what: string, holds: () => boolean): Promise<void> {
  const endAt = performance.now() + WAIT_MS_MAX
  while (!holds()) {
    // The commands that run in this process have disabled the default action of Ctrl-C.
    untilEnd().throwIfAborted()
    if (performance.now() > endAt) throw new Error(`not within ${WAIT_MS_MAX} ms: ${what}`)
    await delay(POLL_INTERVAL_MS)
  }
}

export class Agents implements AsyncDisposable {
  readonly all: Agent[] = []
  readonly #product: Product

  constructor(product: Product) {
    this.#product = product
  }

  async start({ name, command }: Awaited<ReturnType<Product['prepare']>>): Promise<Agent> {
    const [program = '', ...args] = command
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], env: environment() })
    const beliefs = { alive: new Set([name]), heardAt: new Map(), accused: new Set<string>() }
    const agent: Agent = { name, child, ...beliefs, spawnedAt: performance.now(), isStarted: false }
    this.all.push(agent)
    let last = ''
    for (const output of [child.stdout, child.stderr]) {
      createInterface(output).on('line', (line) => this.#hear(agent, (last = line)))
    }
    await until(`${name} starts`, () => agent.isStarted || child.exitCode !== null)
    if (!agent.isStarted) throw new Error(`${program} has ended: ${last}`)
    return agent
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const running = this.all.filter(({ child }) => (child.exitCode ?? child.signalCode) === null)
    const ended = running.map(({ child }) => once(child, 'exit'))
    for (const { child } of running) child.kill('SIGKILL')
    await Promise.all(ended)
  }

  #hear(agent: Agent, line: string): void {
    const news = this.#product.read(line)
    if (news === 'started') agent.isStarted = true
    if (typeof news !== 'object') return
    const { member, isAlive } = news
    agent.heardAt.set(member, performance.now())
    if (isAlive) return void agent.alive.add(member)
    agent.alive.delete(member)
    agent.accused.add(member)
    const accused = this.all.find(({ name }) => name === member)
    if (accused === undefined || accused.child.killed) return
    console.error(`${this.#describe(accused)} looks dead to ${this.#describe(agent)}`)
  }

  #describe(agent: Agent): string {
    const seconds = Math.round((performance.now() - agent.spawnedAt) / 1_000)
    return `node ${this.all.indexOf(agent) + 1} (started ${seconds} s ago)`
  }
}
