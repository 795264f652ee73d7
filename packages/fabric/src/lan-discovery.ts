/** Finds nodes on the LAN by a name, and lets them find this one. It executes `MdnsSchedule`. */
import { networkInterfaces } from 'node:os'
import type { Clock, Defaulted, Logger, NodeId, Random } from '@mycelium/interface'
import { checkFactory, type Shape } from '@mycelium/interface/arguments'
import { withClockAndRandom } from '@mycelium/interface/system'
import { type MdnsEffect, type MdnsInput, MdnsSchedule } from './core/mdns-schedule.ts'
import { lanInterfaces, portAt } from './lan-interfaces.ts'
import type { LanAnswer, DiscoverySocket } from './discovery-socket.ts'

export type { LanAnswer }

/** How often the interfaces are read. Node has no event for their changes. */
const POLL_INTERVAL_MS = 5_000
/** RFC 6762, section 6, allows one answer a second. */
const ANSWER_GAP_MS = 1_000

export interface LanDiscoveryDeps {
  readonly clock: Clock
  readonly random: Random
  /** @default none */
  readonly logger?: Logger
}

export interface LanDiscoveryInit {
  /** The node's listen addresses, which select the interfaces. With only loopback there is none. */
  readonly listen: readonly string[]
  /** The name to ask for, such as `_example._udp.local`. @default none */
  readonly asksFor?: string
  /** Receives every answer on the LAN, for any name and including this node's own. */
  readonly found?: (answer: LanAnswer) => void
  /** Makes this node answer queries. @default it does not */
  readonly answers?: {
    readonly node: { readonly nodeId: NodeId; readonly addresses: readonly string[] }
    /** Returns true if this node answers for a name. It must accept only a bounded set. */
    isFor(name: string): boolean
    /** The minimum time between answers for one name on one interface. @default 1_000 */
    readonly gapMs?: number
  }
}

/** A running discovery. It sends nothing after it has been disposed of. */
export interface LanDiscovery extends Disposable {
  /** A connected node asks once an hour. Any other, as at the start, asks with backoff. */
  setConnected(isConnected: boolean): void
  /** Does what disposing does. */
  stop(): void
}

const LAN_DISCOVERY_INIT: Shape<LanDiscoveryInit> = {
  listen: 'array',
  asksFor: 'string?',
  found: 'function?',
  answers: 'object?',
}

/** Starts mDNS. If its port cannot be opened, it logs a warning and keeps trying. */
export async function startLanDiscovery(
  deps: Defaulted<LanDiscoveryDeps>,
  init: LanDiscoveryInit,
): Promise<LanDiscovery> {
  checkFactory('startLanDiscovery', [deps, {}], [init, LAN_DISCOVERY_INIT])
  const { DiscoverySocket } = await import('./discovery-socket.ts')
  return new Discovery({ ...withClockAndRandom(deps), Socket: DiscoverySocket }, init)
}

type Deps = LanDiscoveryDeps & { readonly Socket: typeof DiscoverySocket }

class Discovery implements LanDiscovery {
  readonly #deps: Deps
  readonly #init: LanDiscoveryInit
  readonly #schedule: MdnsSchedule
  #socket: DiscoverySocket | undefined
  /** The interfaces of the socket as JSON, or `undefined` if it has to be opened again. */
  #opened: string | undefined
  #hasWarned = false
  #isStopped = false
  #cancelPoll = (): void => {}
  #cancelTick = (): void => {}

  constructor(deps: Deps, init: LanDiscoveryInit) {
    this.#deps = deps
    this.#init = init
    const answerGapMs = init.answers?.gapMs ?? ANSWER_GAP_MS
    this.#schedule = new MdnsSchedule(deps.random, { asksFor: init.asksFor, answerGapMs })
    this.#poll()
  }

  setConnected(isConnected: boolean): void {
    this.#step({ type: 'connected', isConnected })
  }

  [Symbol.dispose](): void {
    this.stop()
  }

  stop(): void {
    this.#isStopped = true
    this.#cancelPoll()
    this.#cancelTick()
    this.#socket?.close()
  }

  #poll(): void {
    const { clock } = this.#deps
    this.#cancelPoll = clock.schedule(clock.now() + POLL_INTERVAL_MS, () => this.#poll())
    try {
      this.#follow()
    } catch (error) {
      this.#failed(error)
    }
  }

  /** Opens a new socket whenever the interfaces change, which also renews its memberships. */
  #follow(): void {
    const { listen, answers, found } = this.#init
    const interfaces = lanInterfaces(networkInterfaces(), listen)
    const wanted = JSON.stringify(interfaces)
    if (wanted === this.#opened) return
    this.#opened = wanted
    this.#socket?.close()
    this.#socket = undefined
    if (interfaces.length === 0) return
    this.#socket = new this.#deps.Socket(interfaces, {
      query: (name, via) => {
        if (answers?.isFor(name)) this.#step({ type: 'query', name, via })
      },
      answer: (answer) => found?.(answer),
      failed: (error) => this.#failed(error),
    })
    this.#step({ type: 'interfaces' })
  }

  #failed(error: unknown): void {
    this.#opened = undefined
    if (!this.#hasWarned) this.#deps.logger?.log('warn', 'mDNS fails', { error: String(error) })
    this.#hasWarned = true
  }

  #step(input: MdnsInput): void {
    if (this.#isStopped) return
    const { clock } = this.#deps
    for (const effect of this.#schedule.step(input, clock.now())) this.#execute(effect)
    this.#cancelTick()
    const at = this.#schedule.nextDeadline()
    if (at !== undefined) this.#cancelTick = clock.schedule(at, () => this.#step({ type: 'tick' }))
  }

  #execute(effect: MdnsEffect): void {
    if (effect.type === 'ask') return this.#socket?.ask(effect.name)
    const { listen, answers } = this.#init
    if (answers === undefined) return
    const { name, via: host } = effect
    const port = portAt(host, [...listen, ...answers.node.addresses])
    if (port !== undefined) this.#socket?.answer({ name, peer: answers.node.nodeId, host, port })
  }
}
