/**
 * TCP splicing, by which one address and port lead to many guests (ADR 95).
 *
 * The holder of the address must answer a SYN before it knows the guest, so the guest's sequence
 * numbers differ from those that the client sees. The holder's first number is a keyed hash of
 * values that the guest's SYN-ACK repeats. Every gateway sees that segment, computes the same
 * offset from it, and can continue the connection.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { isUnicast } from '@mycelium/interface/ipv4'
import { undelivered, undeliveredFor } from './icmp.ts'
import { ICMP, type Packet, TCP } from './packet.ts'
import { Recent } from './recent.ts'
import { SpliceHandshakes, WINDOW_SCALE } from './splice-handshakes.ts'
import type { SpliceEffect, SpliceLink, SpliceRoutes } from './splice-routes.ts'
import {
  type Caller,
  decodeSplices,
  encodeSplices,
  hasExpired,
  keyOf,
  type Splice,
  SpliceTable,
} from './splice-table.ts'
import {
  ACK,
  ahead,
  FIN,
  isIntact,
  readSegment,
  RESET,
  SYN,
  synOptionsOf,
  type TcpSegment,
} from './tcp-segment.ts'

/** How long another gateway's table may take to arrive. Unknown connections are then reset. */
export const PATIENCE_MS = 20_000
/** How many unknown connections of guests are remembered, and for how long. */
const MISSED_KEPT = 4_096
const MISSED_MS = 300_000
/** The largest usual step between a guest's segments. Linux buffers 4 MiB for sending. */
const JUMP_MAX = 2 ** 23
/** How long a connection is idle before the holder asks its guest whether it still exists. */
export const PROBE_MS = 3_600_000
/** How often the table is searched for idle connections, and the most that are probed at once. */
const SWEEP_MS = 15_000
const PROBES_MAX = 512
/** How far a probe's acknowledgement lags, so that it can never confirm bytes that were lost. */
const PROBE_LAG = 2 ** 30

/** Returns 32 bits of a keyed hash. All gateways need the same key, which guests must not know. */
export type SpliceHasher = (text: string) => number

export interface SpliceStats {
  /** The connections in the table, including those that have closed lately. */
  readonly connections: number
  /** The unfinished handshakes that have a buffer. */
  readonly handshakes: number
  /** Grows when guests use connections that are unknown here. Another gateway may know them. */
  readonly missed: number
}

/** One gateway's splicing. Only the holder of the address gets effects. */
export class Splicer {
  readonly #hash: SpliceHasher
  readonly #table = new SpliceTable()
  readonly #handshakes: SpliceHandshakes
  /** When each unknown connection was first seen from a guest. */
  readonly #missedAt = new Recent<number, MonotonicMs>(MISSED_KEPT)
  readonly #startedAt: MonotonicMs
  #routes: SpliceRoutes
  #sweptAt: MonotonicMs
  #missed = 0

  constructor(hash: SpliceHasher, routes: SpliceRoutes, now: MonotonicMs) {
    this.#hash = hash
    this.#routes = routes
    this.#handshakes = new SpliceHandshakes(routes)
    this.#startedAt = now
    this.#sweptAt = now
  }

  get stats(): SpliceStats {
    return {
      connections: this.#table.size,
      handshakes: this.#handshakes.size,
      missed: this.#missed,
    }
  }

  /** Replaces the routes. A connection goes on as long as its guest has any name. */
  route(routes: SpliceRoutes): void {
    this.#routes = routes
    this.#handshakes.routes = routes
    for (const one of this.#table.all()) if (!routes.has(one)) this.#table.delete(one)
  }

  /** Takes a packet at the holder. Returns undefined if it does not concern a spliced port. */
  fromLan(packet: Packet, link: SpliceLink, now: MonotonicMs): readonly SpliceEffect[] | undefined {
    if (packet.protocol === ICMP) return this.#error(packet)
    const client = packet.protocol === TCP && this.#routes.callerAtLan(packet.to, packet.from)
    if (!client) return undefined
    const segment = readSegment(packet)
    if (segment === undefined) return []
    const { flags, sequence } = segment
    if (!(flags & SYN))
      return (
        this.#handshakes.fromClient(client, segment, link, now) ??
        this.#inward(client, segment, link, now)
      )
    const isDuplicate = this.#table.of(client).some(({ clientFirst }) => clientFirst === sequence)
    if (isDuplicate || flags & (ACK | RESET | FIN) || !isIntact(segment)) return []
    return this.#handshakes.answer(client, segment, this.#firstOf(client, sequence), link)
  }

  /** Takes a guest's packet on any gateway. Returns undefined if it may take another path. */
  fromGuest(
    packet: Packet,
    isHeld: boolean,
    now: MonotonicMs,
  ): readonly SpliceEffect[] | undefined {
    const client = packet.protocol === TCP && this.#routes.callerAtGuest(packet.from, packet.to)
    if (!client) return undefined
    const segment = readSegment(packet)
    if (segment === undefined) return []
    if (!isHeld) this.#handshakes.abandon(client)
    const effects =
      segment.flags & SYN
        ? this.#learn(client, segment, isHeld, now)
        : this.#outward(client, segment, isHeld, now)
    return isHeld ? effects : []
  }

  /** Translates an earlier segment of a guest again, without learning from it. */
  translate(packet: Packet): Uint8Array | undefined {
    const client = this.#routes.callerAtGuest(packet.from, packet.to)
    const splice = client && this.#table.find(client, packet.from.address)
    const segment = splice && readSegment(packet)
    return segment && this.#routes.outward(splice, segment).frame
  }

  /** Expires handshakes and connections, and probes idle ones. Call it about once a second. */
  tick(isHeld: boolean, now: MonotonicMs): readonly SpliceEffect[] {
    const effects = this.#handshakes.expire(now)
    if (now - this.#sweptAt < SWEEP_MS) return isHeld ? effects : []
    this.#sweptAt = now
    for (const one of this.#table.all()) {
      const isIdle = now - Math.max(one.seenAt, one.probedAt) >= PROBE_MS
      if (hasExpired(one, now)) this.#table.delete(one)
      else if (isHeld && isIdle && effects.length < PROBES_MAX) effects.push(this.#probe(one, now))
    }
    return isHeld ? effects : []
  }

  exportTable(now: MonotonicMs): Uint8Array {
    return encodeSplices(this.#table.all(), now)
  }

  /** @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE` */
  importTable(bytes: Uint8Array, askedAt: MonotonicMs): void {
    for (const one of decodeSplices(bytes, askedAt))
      if (this.#routes.has(one) && !hasExpired(one, askedAt)) this.#merge(one, askedAt)
  }

  #merge(theirs: Splice, now: MonotonicMs): void {
    if (this.#table.merge(theirs, now)) this.#missedAt.delete(keyOf(theirs.client))
  }

  #firstOf(client: Caller, clientFirst: number): number {
    return this.#hash(`${keyOf(client)} ${clientFirst}`)
  }

  #inward(client: Caller, segment: TcpSegment, link: SpliceLink, now: MonotonicMs): SpliceEffect[] {
    const { flags, sequence, ack } = segment
    if (!(flags & (ACK | RESET))) return []
    const splice = this.#table.match(client, flags & ACK ? segment : { sequence })
    if (splice === undefined || !this.#routes.allows(splice, link)) {
      if (flags & RESET || (!splice && this.#isPatient(client, now))) return []
      return [this.#routes.tellClient(client, { flags: RESET, sequence: ack })]
    }
    const passed = this.#routes.inward(splice, segment)
    // Only the guest can judge a reset, and only its answer reaches the other gateways.
    if (flags & RESET)
      return splice.state === 'open' ? [passed, this.#probe(splice, now)] : [passed]
    return [...this.#handshakes.repeat(splice, now), passed]
  }

  #learn(client: Caller, segment: TcpSegment, isHeld: boolean, now: MonotonicMs): SpliceEffect[] {
    const { packet, flags, sequence, ack } = segment
    if (!(flags & ACK) || !isUnicast(client.address)) return []
    const [guest, clientFirst] = [packet.from.address, (ack - 1) >>> 0]
    const offset = (sequence - this.#firstOf(client, clientFirst)) >>> 0
    const known = this.#table.find(client, guest)
    // Another offset answers a duplicate SYN. Following it would deliver a request twice.
    if (known?.clientFirst === clientFirst)
      return known.offset === offset ? this.#handshakes.accept(known, segment, now) : []
    const windowShift = (synOptionsOf(segment).scale ?? WINDOW_SCALE) - WINDOW_SCALE
    const splice: Splice = {
      client,
      guest,
      clientFirst,
      offset,
      windowShift,
      openedAt: now,
      state: 'opening',
      sequence,
      ack,
      seenAt: now,
      probedAt: -Infinity,
    }
    const rivals = this.#table.of(client).filter((one) => one !== known)
    if (this.#handshakes.awaits(splice)) for (const one of rivals) this.#table.delete(one)
    else if (isHeld && rivals.some(({ state }) => state === 'open')) return []
    this.#table.add(splice, now)
    this.#missedAt.delete(keyOf(client))
    return this.#handshakes.accept(splice, segment, now)
  }

  #outward(client: Caller, segment: TcpSegment, isHeld: boolean, now: MonotonicMs): SpliceEffect[] {
    const { packet, flags, sequence, ack } = segment
    const splice = this.#table.find(client, packet.from.address)
    const refusal = this.#handshakes.fromGuest(client, segment, splice, now)
    if (refusal) return refusal
    if (splice === undefined) return flags & RESET ? [] : this.#miss(client, segment, now)
    splice.seenAt = now
    // A guest also resets stray segments, so a later segment shows that the connection lives.
    if (splice.state !== 'finished') splice.state = stateAfter(flags)
    if (!(flags & RESET)) {
      // Such numbers suggest a new connection from the same port, whose SYN-ACK was missed.
      const hasJumped = Math.abs(ahead(sequence, splice.sequence)) > JUMP_MAX
      if (hasJumped || (ack - splice.ack) >>> 0 > JUMP_MAX) this.#awaitTable(client, now)
      splice.sequence = sequence
      splice.ack = ack
    }
    return isHeld ? [this.#routes.outward(splice, segment)] : []
  }

  #miss(client: Caller, { packet, ack }: TcpSegment, now: MonotonicMs): SpliceEffect[] {
    if (this.#awaitTable(client, now)) return []
    const parties = { client, guest: packet.from.address }
    return [this.#routes.tellGuest(parties, { flags: RESET, sequence: ack })]
  }

  /** Counts a miss. Returns false once the other gateways have had their time to explain it. */
  #awaitTable(client: Caller, now: MonotonicMs): boolean {
    const key = keyOf(client)
    if (now - (this.#missedAt.get(key) ?? -Infinity) >= MISSED_MS) this.#missedAt.set(key, now)
    if (!this.#isPatient(client, now)) return false
    this.#missed++
    return true
  }

  #isPatient(client: Caller, now: MonotonicMs): boolean {
    return now - (this.#missedAt.get(keyOf(client)) ?? this.#startedAt) < PATIENCE_MS
  }

  /** Builds a keepalive (RFC 1122, 4.2.3.6). The guest answers with an ACK or with a reset. */
  #probe(splice: Splice, now: MonotonicMs): SpliceEffect {
    splice.probedAt = now
    const numbers = { sequence: splice.ack - 1, ack: splice.sequence - PROBE_LAG }
    return this.#routes.tellGuest(splice, { flags: ACK, ...numbers })
  }

  /** Translates an ICMP error. A guest ignores one that quotes a wrong sequence number. */
  #error(packet: Packet): SpliceEffect[] | undefined {
    const about = undelivered(packet)
    const client = about?.protocol === TCP && this.#routes.callerAtLan(about.from, about.to)
    if (!client) return undefined
    const splice = this.#table.match(client, { ack: about.sequence })
    if (splice === undefined) return []
    const frame = undeliveredFor(packet, this.#routes.guestEnd(splice), splice.offset)
    return [this.#routes.deliver(splice, frame)]
  }
}

function stateAfter(flags: number): Splice['state'] {
  if (flags & RESET) return 'reset'
  return flags & FIN ? 'finished' : 'open'
}
