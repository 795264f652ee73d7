import type { Clock, Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import type { LeaseClientFrame, LeaseServerFrame } from '@mycelium/lease/core'
import type { LeaseTransport } from '../client/ports.ts'
import { EPOCHS_PER_GENERATION, LEASE_CLIENTS_MAX } from '../constants.ts'
import type { LeaseLoop } from './lease-loopback.ts'
import {
  decodeLeaseMessage,
  encodeLeaseMessage,
  isForLeaseClient,
  type LeaseServerMessage,
} from './lease-wire.ts'

/** How long a client may be silent before it counts as gone and its requests are dropped. */
export const LEASE_SILENT_MS = 10_000

export interface LeaseLinksDeps {
  readonly clock: Clock
  readonly logger?: Logger
  readonly transport: LeaseTransport
  /** The loopback to this node's own client. */
  readonly loop?: LeaseLoop
  readonly server: {
    leaseFrame(from: NodeId, frame: LeaseClientFrame, now: MonotonicMs): void
    /** Drops all pending requests of this node. */
    gone(node: NodeId, now: MonotonicMs): void
    /** The leader, as far as this replica knows. */
    readonly leader?: NodeId | undefined
    /** Returns where the fencing epochs of this replica's generation begin. */
    epochFloor(): bigint
  }
}

/** A node that recently sent a hello. */
interface Client {
  link: number
  beat: number
  /** The counts of frames on the link. */
  received: number
  sent: number
  heardAt: MonotonicMs
  /** The time until which a holder of a later generation of leases is sent elsewhere. */
  shunnedUntil: MonotonicMs
}

/**
 * A replica's end of the lease clients' links. It passes frames on while the replica grants leases,
 * and tells clients when that starts and stops.
 */
export class LeaseLinks {
  readonly #deps: LeaseLinksDeps
  /** The clients, with the most recently heard last. */
  readonly #clients = new Map<NodeId, Client>()
  readonly #ended = new AbortController()
  readonly #endLoop: (() => void) | undefined
  readonly #timer: Alarm
  #isInCharge = false

  constructor(deps: LeaseLinksDeps) {
    this.#deps = deps
    this.#timer = new Alarm(() => this.#evictSilent(), deps.clock)
    const { transport, loop } = deps
    const { signal } = this.#ended
    const onMessage = ({ from, message }: { from: NodeId; message: Uint8Array }): void =>
      this.#receive(from, message)
    transport.addEventListener('message', ({ detail }) => onMessage(detail), { signal })
    transport.addEventListener('peer:down', ({ detail }) => this.#forget(detail.peer), { signal })
    this.#endLoop = loop?.listenAsServer((message) => this.#receive(transport.self, message))
  }

  /** Tells the clients that this replica has started or stopped granting leases. */
  inCharge(isInCharge: boolean): void {
    if (isInCharge === this.#isInCharge) return
    this.#isInCharge = isInCharge
    for (const [node, client] of this.#clients) {
      client.received = 0
      client.sent = 0
      this.#answer(node, client)
    }
  }

  /** Sends a reply to a client. It is dropped if there is no link. */
  reply(to: NodeId, frame: LeaseServerFrame): void {
    const client = this.#clients.get(to)
    if (client === undefined || !this.#isInCharge) return
    // Count it even if sending fails, so that the client notices the loss.
    client.sent++
    this.#send(to, { type: 'server', link: client.link, frame })
  }

  /** Stops serving clients. Idempotent. */
  stop(): void {
    this.inCharge(false)
    this.#ended.abort()
    this.#endLoop?.()
    this.#timer.set(undefined)
    this.#clients.clear()
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (isForLeaseClient(bytes)) return
    let message
    try {
      message = decodeLeaseMessage(bytes)
    } catch (error) {
      this.#deps.logger?.log('warn', 'invalid lease message', { from, error: String(error) })
      return
    }
    if (message.type === 'hello') this.#greet(from, message)
    else if (message.type === 'client') this.#frame(from, message.link, message.frame)
  }

  #greet(from: NodeId, { link, beat }: { readonly link: number; readonly beat: number }): void {
    const now = this.#deps.clock.now()
    const known = this.#clients.get(from)
    if (known === undefined && !this.#makeRoom(now)) return
    if (known !== undefined && known.link !== link && this.#isInCharge) {
      this.#deps.server.gone(from, now)
    }
    const isSame = known?.link === link
    const client: Client = {
      link,
      beat,
      received: isSame ? known.received : 0,
      sent: isSame ? known.sent : 0,
      heardAt: now,
      shunnedUntil: known?.shunnedUntil ?? -Infinity,
    }
    this.#clients.delete(from)
    this.#clients.set(from, client)
    this.#arm()
    this.#answer(from, client)
  }

  #frame(from: NodeId, link: number, frame: LeaseClientFrame): void {
    if (!this.#isInCharge) {
      this.#sendElsewhere(from)
      return
    }
    const client = this.#clients.get(from)
    // The frame is from an old or unknown link. The client's next hello sorts that out.
    if (client?.link !== link) return
    const { clock, server } = this.#deps
    const now = clock.now()
    // This group knows nothing of a lease that was granted after a restore, and would call it lost.
    const epoch = 'request' in frame && 'epoch' in frame.request ? frame.request.epoch : 0n
    if (epoch >= server.epochFloor() + EPOCHS_PER_GENERATION) {
      client.shunnedUntil = now + LEASE_SILENT_MS
      server.gone(from, now)
    }
    if (now < client.shunnedUntil) return this.#sendElsewhere(from)
    client.received++
    server.leaseFrame(from, frame, now)
  }

  /** Evicts a silent client if the table is full. Returns false if none is silent. */
  #makeRoom(now: MonotonicMs): boolean {
    if (this.#clients.size < LEASE_CLIENTS_MAX) return true
    const [oldest] = this.#clients
    if (oldest === undefined || now < oldest[1].heardAt + LEASE_SILENT_MS) return false
    this.#forget(oldest[0])
    return true
  }

  #forget(node: NodeId): void {
    if (!this.#clients.delete(node)) return
    if (this.#isInCharge) this.#deps.server.gone(node, this.#deps.clock.now())
  }

  /** Schedules the eviction of silent clients, as long as there are any clients. */
  #arm(): void {
    const [oldest] = this.#clients.values()
    if (oldest !== undefined) this.#timer.advance(oldest.heardAt + LEASE_SILENT_MS)
  }

  #evictSilent(): void {
    const now = this.#deps.clock.now()
    for (const [node, { heardAt }] of [...this.#clients]) {
      if (now < heardAt + LEASE_SILENT_MS) break
      this.#forget(node)
    }
    this.#arm()
  }

  /** Tells a client whether this replica grants its leases. */
  #answer(to: NodeId, { link, beat, received, sent, shunnedUntil }: Client): void {
    if (!this.#isInCharge || this.#deps.clock.now() < shunnedUntil) this.#sendElsewhere(to)
    else this.#send(to, { type: 'welcome', link, beat, received, sent })
  }

  #sendElsewhere(to: NodeId): void {
    const { leader } = this.#deps.server
    const isOther = leader !== undefined && leader !== this.#deps.transport.self
    this.#send(to, isOther ? { type: 'elsewhere', leader } : { type: 'elsewhere' })
  }

  /** Sends on a best-effort basis. The frame counts reveal losses. */
  #send(to: NodeId, message: LeaseServerMessage): void {
    const { transport, loop } = this.#deps
    const bytes = encodeLeaseMessage(message)
    if (to === transport.self) loop?.toClient(bytes)
    else transport.send(to, bytes)
  }
}
