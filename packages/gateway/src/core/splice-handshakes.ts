/**
 * The holder's part in opening a spliced connection. It answers the client's SYN, collects the
 * first bytes until they name a guest, and then connects to that guest as the client.
 *
 * It retransmits nothing by itself. The bytes that complete the name are left for the guest to
 * acknowledge, so the client repeats them until all has arrived, and each repetition is a retry.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { HelloBuffer } from './hello-buffer.ts'
import { IP_BYTES_MIN } from './packet.ts'
import { Recent } from './recent.ts'
import { HELLO_BYTES_MAX, readServerName } from './server-name.ts'
import type { SpliceEffect, SpliceLink, SpliceRoutes } from './splice-routes.ts'
import { type Caller, keyOf, type Splice } from './splice-table.ts'
import {
  ACK,
  ahead,
  encodeSynOptions,
  FIN,
  isIntact,
  PUSH,
  RESET,
  SYN,
  type SynOptions,
  synOptionsOf,
  TCP_BYTES_MIN,
  type TcpSegment,
} from './tcp-segment.ts'

/** The most handshakes with buffered bytes. Beyond that the oldest is dropped. */
export const HANDSHAKES_MAX = 1_024
/** How long a client may take from its first byte to the name. */
export const HELLO_MS = 5_000
/** How long the guest may then take to answer. It is longer than a takeover. */
const GUEST_MS = 30_000
/** How many SYNs are remembered. They have no buffer, because anyone can forge their source. */
const SYNS_KEPT = 16_384
/** The shortest time between retries. A LAN client repeats itself faster than a guest commits. */
const RETRY_MS = 150
/** How often an earlier connection of the same port is reset without waiting for a retry. */
const RESETS_MAX = 2
/** The window scale that clients are told. It allows 8 MiB, in steps of 128 bytes. */
export const WINDOW_SCALE = 7
/** The payload of a standard Ethernet frame, which every guest accepts. */
const MSS_MAX = 1_460

interface Syn {
  readonly client: Caller
  /** The initial sequence numbers of the client and of the gateways. */
  readonly clientFirst: number
  readonly ownFirst: number
  readonly window: number
  readonly options: SynOptions
  state: 'answered' | 'refused' | 'spliced'
}

interface Handshake {
  readonly syn: Syn
  readonly hello: HelloBuffer
  /** The client's window in its last segment. */
  window: number
  /** How many bytes were acknowledged here. The client will not repeat those. */
  acknowledged: number
  guest?: number
  splice?: Splice
  resets: number
  triedAt: MonotonicMs
  endsAt: MonotonicMs
}

export class SpliceHandshakes {
  /** The SYNs, by the acknowledgement number that proves that the client has got the answer. */
  readonly #syns = new Recent<number, Syn>(SYNS_KEPT)
  readonly #pending = new Map<number, Handshake>()
  routes: SpliceRoutes

  constructor(routes: SpliceRoutes) {
    this.routes = routes
  }

  get size(): number {
    return this.#pending.size
  }

  /** Answers a SYN. It disturbs no connection, because it may be forged or an old duplicate. */
  answer(
    client: Caller,
    segment: TcpSegment,
    ownFirst: number,
    { mtu }: SpliceLink,
  ): SpliceEffect[] {
    const { sequence: clientFirst, window } = segment
    const asked = synOptionsOf(segment)
    const mss = Math.min(MSS_MAX, mtu - IP_BYTES_MIN - TCP_BYTES_MIN)
    if (this.#synOf(client, ownFirst + 1) === undefined) {
      const options = { ...asked, mss: Math.min(asked.mss, mss) }
      this.#syns.set((ownFirst + 1) | 0, {
        client,
        clientFirst,
        ownFirst,
        window,
        options,
        state: 'answered',
      })
    }
    const scale = asked.scale === undefined ? undefined : WINDOW_SCALE
    const options = encodeSynOptions({ ...asked, mss, scale })
    const numbers = { sequence: ownFirst, ack: clientFirst + 1, window: HELLO_BYTES_MAX }
    return [this.routes.tellClient(client, { flags: SYN | ACK, ...numbers, options })]
  }

  /** Takes a client's segment. Returns undefined if it belongs to no unfinished handshake. */
  fromClient(
    client: Caller,
    segment: TcpSegment,
    link: SpliceLink,
    now: MonotonicMs,
  ): SpliceEffect[] | undefined {
    const { packet, flags, sequence, ack, dataAt } = segment
    const syn = flags & ACK ? this.#synOf(client, ack) : undefined
    if (syn === undefined || syn.state === 'spliced') return undefined
    if (!isIntact(segment)) return []
    if (flags & RESET) {
      this.#refuse(syn)
      return []
    }
    if (syn.state === 'refused') return this.#refuse(syn)
    const piece = { at: ahead(sequence, syn.clientFirst + 1), data: packet.frame.subarray(dataAt) }
    if (piece.at < 0 || (piece.data.length === 0 && !(flags & FIN))) return []
    const one = this.#handshakeOf(syn, now)
    const { hello } = one
    const isRepeated = piece.at < hello.bytes.length
    one.window = segment.window
    hello.add(piece, (flags & FIN) !== 0)
    if (one.guest === undefined) {
      const found = readServerName(client.scheme, hello.bytes)
      if (found === 'incomplete' && !hello.hasEnded && !hello.isExhausted)
        return isRepeated || flags & PUSH ? this.#acknowledge(one) : []
      const guest = typeof found === 'object' ? this.routes.guestOf(found.name) : undefined
      if (guest === undefined) return this.#refuse(syn)
      one.guest = guest
      one.endsAt = now + GUEST_MS
    }
    if (!this.routes.allows({ client, guest: one.guest }, link)) return this.#refuse(syn)
    return now - one.triedAt < RETRY_MS ? [] : this.#connect(one, one.guest, now)
  }

  /** Returns true if this gateway has asked for the connection. */
  awaits({ client, guest, clientFirst }: Splice): boolean {
    const one = this.#pending.get(keyOf(client))
    return one?.guest === guest && one.syn.clientFirst === clientFirst
  }

  /** Finishes a handshake with the guest's SYN-ACK, and passes the first bytes on. */
  accept(splice: Splice, synAck: TcpSegment, now: MonotonicMs): SpliceEffect[] {
    const syn = this.#synOf(splice.client, synAck.sequence - splice.offset + 1)
    if (syn) syn.state = 'spliced'
    const one = this.#pending.get(keyOf(splice.client))
    if (one === undefined || one.syn !== syn) return []
    // The client was promised window scaling, and the other gateways cannot know that.
    if (syn.options.scale !== undefined && synOptionsOf(synAck).scale === undefined)
      return this.#refuse(syn)
    one.splice = splice
    if (one.acknowledged === 0) this.#pending.delete(keyOf(splice.client))
    return this.#replay(one, splice, now)
  }

  /** Repeats the bytes that were acknowledged here, as long as the guest lacks them. */
  repeat(splice: Splice, now: MonotonicMs): SpliceEffect[] {
    const one = this.#pending.get(keyOf(splice.client))
    const isDue = one?.splice?.clientFirst === splice.clientFirst && now - one.triedAt >= RETRY_MS
    return isDue ? this.#replay(one, splice, now) : []
  }

  /**
   * Takes a guest's segment without SYN. Returns undefined unless it refuses a pending SYN.
   * @param known - the table's entry for this caller and guest
   */
  fromGuest(
    client: Caller,
    { packet, flags, ack }: TcpSegment,
    known: Splice | undefined,
    now: MonotonicMs,
  ): SpliceEffect[] | undefined {
    const one = this.#pending.get(keyOf(client))
    const guest = packet.from.address
    if (one?.guest !== guest || !(flags & ACK)) return undefined
    const received = ahead(ack, one.syn.clientFirst + 1)
    if (known?.clientFirst === one.syn.clientFirst) {
      one.syn.state = 'spliced'
      if (received >= one.acknowledged) this.#pending.delete(keyOf(client))
      return undefined
    }
    // A connection that is newer than the SYN came through a second holder, and must stay.
    if (known && known.openedAt > one.triedAt) return undefined
    if (flags & RESET) return received === 0 ? this.#refuse(one.syn) : []
    // Another holder may have finished this handshake. Its table will tell.
    if (known?.ack !== ack && received >= 0 && received <= HELLO_BYTES_MAX) return undefined
    // The guest still has an earlier connection from this port (RFC 9293, section 3.5.1).
    const reset = this.routes.tellGuest({ client, guest }, { flags: RESET, sequence: ack })
    return [reset, ...(one.resets++ < RESETS_MAX ? this.#connect(one, guest, now) : [])]
  }

  /** Drops a caller's handshake on a former holder, which no longer hears what the client does. */
  abandon(client: Caller): void {
    const one = this.#pending.get(keyOf(client))
    if (one) this.#drop(one)
  }

  /** Drops the handshakes that have taken too long. */
  expire(now: MonotonicMs): SpliceEffect[] {
    return [...this.#pending.values()].flatMap((one) => (now < one.endsAt ? [] : this.#drop(one)))
  }

  #synOf(client: Caller, ack: number): Syn | undefined {
    const syn = this.#syns.get(ack | 0) ?? this.#pending.get(keyOf(client))?.syn
    const isMeant = syn && ahead(ack, syn.ownFirst) === 1 && keyOf(syn.client) === keyOf(client)
    return isMeant ? syn : undefined
  }

  #handshakeOf(syn: Syn, now: MonotonicMs): Handshake {
    const before = this.#pending.get(keyOf(syn.client))
    if (before?.syn === syn) return before
    const [oldest] = this.#pending.size < HANDSHAKES_MAX ? [] : this.#pending.values()
    const displaced = before ?? oldest
    if (displaced) this.#drop(displaced)
    const counts = { window: 0, acknowledged: 0, resets: 0 }
    const one = {
      syn,
      hello: new HelloBuffer(),
      ...counts,
      triedAt: -Infinity,
      endsAt: now + HELLO_MS,
    }
    this.#pending.set(keyOf(syn.client), one)
    return one
  }

  /** Frees a buffer. If none of it was acknowledged, the client can still repeat it all. */
  #drop({ syn, acknowledged }: Handshake): SpliceEffect[] {
    this.#pending.delete(keyOf(syn.client))
    return acknowledged > 0 && syn.state === 'answered' ? this.#refuse(syn) : []
  }

  #refuse(syn: Syn): SpliceEffect[] {
    const key = keyOf(syn.client)
    syn.state = 'refused'
    if (this.#pending.get(key)?.syn === syn) this.#pending.delete(key)
    return [this.routes.tellClient(syn.client, { flags: RESET, sequence: syn.ownFirst + 1 })]
  }

  /** After a timeout, or with Nagle's algorithm, a client sends no more without this. */
  #acknowledge(one: Handshake): SpliceEffect[] {
    const { client, clientFirst, ownFirst, options } = one.syn
    one.acknowledged = one.hello.bytes.length
    const window = HELLO_BYTES_MAX >> (options.scale === undefined ? 0 : WINDOW_SCALE)
    const ack = clientFirst + 1 + one.acknowledged
    return [this.routes.tellClient(client, { flags: ACK, sequence: ownFirst + 1, ack, window })]
  }

  #connect(one: Handshake, guest: number, now: MonotonicMs): SpliceEffect[] {
    const { client, clientFirst: sequence, window } = one.syn
    const options = encodeSynOptions(one.syn.options)
    const { frame } = this.routes.tellGuest(
      { client, guest },
      { flags: SYN, sequence, window, options },
    )
    one.triedAt = now
    return [{ type: 'open', frame, client, guest: this.routes.guestEnd({ client, guest }) }]
  }

  #replay(one: Handshake, splice: Splice, now: MonotonicMs): SpliceEffect[] {
    const { syn, hello, window } = one
    const ack = syn.ownFirst + 1 + splice.offset
    const effects: SpliceEffect[] = []
    for (let at = 0; at < hello.bytes.length; at += MSS_MAX) {
      const data = hello.bytes.subarray(at, at + MSS_MAX)
      const isLast = at + MSS_MAX >= hello.bytes.length
      const flags = ACK | (isLast ? PUSH : 0) | (isLast && hello.hasEnded ? FIN : 0)
      const sequence = syn.clientFirst + 1 + at
      effects.push(this.routes.tellGuest(splice, { flags, sequence, ack, window, data }))
    }
    one.triedAt = now
    return effects
  }
}
