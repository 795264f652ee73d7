/** A machine that uses the shared state, with one caller, one lease link and several users. */
import type { NodeId } from '@mycelium/interface'
import type { Coverage, Host } from '@mycelium/simulator'
import { LeaderLink } from '../src/leases/leader-link.ts'
import { SimCaller } from './caller.ts'
import { CounterClient } from './counter-client.ts'
import { decodeFrame } from './frames.ts'
import { Holder } from './holder.ts'
import type { Judge } from './judge.ts'
import { KvClient } from './kv-client.ts'
import type { KvHistory } from './kv-history.ts'
import { SimLeaseTransport } from './lease-transport.ts'
import { TtlClient } from './ttl-client.ts'
import { Watcher } from './watcher.ts'

/** Only the first lease may get the maximum TTL. */
const LEASES = ['vm/1', 'vm/2'] as const

export interface ClientHostDeps {
  readonly host: Host
  readonly replicas: readonly string[]
  readonly clients: readonly string[]
  readonly judge: Judge
  readonly history: KvHistory
  readonly coverage: Coverage
  thinkMsMax(): number
  readonly areLeasesLong: () => boolean
  readonly leasesFromMs: number
  readonly hasExtensions: boolean
  readonly isTtlOver: () => boolean
}

/** One run of the machine's process. */
export class ClientHost {
  readonly watcher: Watcher
  readonly #caller: SimCaller
  readonly #leases: SimLeaseTransport
  readonly #link: LeaderLink
  readonly #holders: readonly Holder[]
  #lastId = 0

  constructor(deps: ClientHostDeps) {
    const { host, replicas, judge, history, coverage } = deps
    const caller = new SimCaller({ host, nodes: () => replicas as readonly NodeId[] })
    this.#caller = caller
    this.#leases = new SimLeaseTransport(host)
    this.#link = this.#leaderLink(host, coverage)
    this.#holders = LEASES.map((lease) => this.#holder(deps, lease))
    this.watcher = new Watcher({ host, caller, judge, coverage, replicas })
    new KvClient({ host, caller, history, coverage, replicas, thinkMsMax: () => deps.thinkMsMax() })
    const timed = { host, caller, judge, coverage, isOver: deps.isTtlOver }
    new TtlClient(timed)
    if (deps.hasExtensions) new CounterClient(timed)
  }

  #leaderLink({ clock, random }: Host, coverage: Coverage): LeaderLink {
    const onLink = (isUp: boolean): void => {
      coverage.hit(isUp ? 'lease link up' : 'lease link down')
      for (const holder of this.#holders) holder.onLink(isUp)
    }
    const link = new LeaderLink(
      {
        clock,
        random: random.fork('link'),
        transport: this.#leases,
        leaders: this.#caller,
        loop: undefined,
      },
      {
        onUp: () => onLink(true),
        onDown: () => onLink(false),
        onFrame: ({ id, reply }) => void this.#holders.some((one) => one.onReply(id, reply)),
      },
    )
    // The link's later microtasks never run here. `SimCaller.follow` does their work on the clock.
    link.want()
    return link
  }

  #holder(
    { host, judge, coverage, clients, areLeasesLong, leasesFromMs }: ClientHostDeps,
    lease: string,
  ): Holder {
    return new Holder({
      host,
      judge: judge.leases,
      coverage,
      lease,
      peers: clients.filter((name) => name !== host.name),
      fromMs: leasesFromMs,
      mayBeLong: () => lease === LEASES[0] && areLeasesLong(),
      nextId: () => ++this.#lastId,
      send: (frame) => this.#link.send(frame),
    })
  }

  receive(from: string, bytes: Uint8Array): void {
    const frame = decodeFrame(bytes)
    if (frame.type === 'answer') this.#caller.answered(frame.id, frame.group, frame.answers)
    else if (frame.type === 'lease') this.#leases.receive(from, frame.number, frame.message)
  }

  /** The connection to a node ended. */
  peerDown(peer: string): void {
    this.#leases.down(peer)
    this.#caller.down(peer as NodeId)
  }

  /** Ends this run of the process. */
  close(): void {
    void this.#link.close()
  }
}
