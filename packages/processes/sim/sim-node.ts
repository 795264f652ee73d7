/** A real process host whose clock is skewed, whose table lags, and whose messages go astray. */
import type { Clock, MessageTransport, NodeId, Random } from '@mycelium/interface'
import type { Coverage, Trace } from '@mycelium/simulator'
import type { NodePolicy, ProcessTable } from '../src/host-deps.ts'
import { createProcessHost, type ProcessHost } from '../src/process-host.ts'
import { EchoProgram } from './echo-program.ts'
import { createSimStorage, type SimDisk } from './sim-storage.ts'

export interface SimWorld {
  readonly clock: Clock
  readonly random: Random
  readonly coverage: Coverage
  readonly trace: Trace
  readonly table: ProcessTable
  readonly policy: Partial<NodePolicy>
  /** The nodes that neither send nor receive, although their connections stay open. */
  readonly silent: Set<NodeId>
  /** The chance of a message to be lost, and also to be repeated late. */
  lossPerMille: number
}

export class SimNode {
  readonly id: NodeId
  readonly disk: SimDisk = new Map()
  readonly programs: EchoProgram[] = []
  readonly #world: SimWorld
  readonly #transport: MessageTransport
  #power = new AbortController()
  host!: ProcessHost

  constructor(world: SimWorld, transport: MessageTransport) {
    this.id = transport.self
    this.#world = world
    this.#transport = transport
  }

  async boot(): Promise<void> {
    const world = this.#world
    const { random, coverage, trace, policy } = world
    this.#power = new AbortController()
    const { signal } = this.#power
    const skewMs = random.below(2_000)
    const clock: Clock = {
      now: () => world.clock.now(),
      unixMs: () => world.clock.unixMs() + skewMs,
      schedule: (at, callback) => world.clock.schedule(at, callback),
    }
    const log = (level: string, event: string, fields?: { readonly reason?: string }): void => {
      if (level === 'trace') return
      trace.add(`${clock.now()} ${this.id} ${event} ${JSON.stringify(fields)}`)
      coverage.hit(fields?.reason ?? event)
    }
    this.host = createProcessHost(
      {
        clock,
        random,
        policy,
        logger: { log },
        nextTurn: queueMicrotask,
        table: lagging(world),
        transport: faulty(world, this.#transport, signal),
        storage: createSimStorage({ clock, random, signal }, this.disk),
        startProgram: ({ snapshot }, observer) => {
          if (snapshot) coverage.hit('a snapshot was loaded')
          this.programs.push(new EchoProgram(world, snapshot, observer))
          return this.programs.at(-1)!
        },
      },
      { replaceAfterMs: 3_000 },
    )
    await this.host.start()
  }

  async losePower(): Promise<void> {
    this.#power.abort()
    await this.host.stop()
  }
}

function lagging({ table, clock, random }: SimWorld): ProcessTable {
  let [copy, dueAt] = [table.list(), 0]
  return {
    ...table,
    list: () => copy,
    watch: (changed, signal) =>
      table.watch(() => {
        const latest = table.list()
        dueAt = Math.max(dueAt, clock.now() + random.below(random.below(10) === 0 ? 2_000 : 20))
        clock.schedule(dueAt, () => {
          copy = latest
          if (!signal.aborted) changed()
        })
      }, signal),
  }
}

function faulty(world: SimWorld, inner: MessageTransport, power: AbortSignal): MessageTransport {
  const { clock, random, silent } = world
  const arrivals = new Map<NodeId, number>()
  const isUnlucky = (): boolean => random.below(1_000) < world.lossPerMille
  const isLost = (to: NodeId): boolean =>
    power.aborted || silent.has(to) || silent.has(inner.self) || isUnlucky()
  return {
    self: inner.self,
    messageBytesMax: inner.messageBytesMax,
    peers: () => inner.peers(),
    handle: (handler) => inner.handle(handler),
    addEventListener: (type, listener, options) => inner.addEventListener(type, listener, options),
    send: (to, message) => {
      if (isLost(to)) return true
      const bytes = Buffer.concat(message instanceof Uint8Array ? [message] : [...message])
      const at = Math.max(arrivals.get(to) ?? 0, clock.now() + random.below(4))
      arrivals.set(to, at)
      clock.schedule(at, () => inner.send(to, bytes))
      if (isUnlucky()) clock.schedule(at + random.below(3_000), () => inner.send(to, bytes))
      return true
    },
    request: async (to, message, options) => {
      if (isLost(to)) throw new Error('the request was lost')
      return await inner.request(to, message, options)
    },
  }
}
