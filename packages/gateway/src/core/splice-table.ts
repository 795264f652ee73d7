/**
 * The spliced connections that a gateway knows. Only segments of guests change it, because those
 * are what every gateway sees.
 *
 * A client may reuse its port for another guest, and a guest may forge a SYN-ACK. So a guest
 * changes only its own entries, and sequence numbers decide to which entry a client's segment goes.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { viewOf } from '@mycelium/interface/bytes'
import { GatewayMessageError } from '../errors.ts'
import { type End } from './packet.ts'
import type { Scheme } from './server-name.ts'
import { ahead } from './tcp-segment.ts'

/** The most connections. */
export const SPLICES_MAX = 65_536
/** How many are evicted together, which spreads the cost of choosing them. */
const EVICTED_AT_ONCE = 1_024
/** How long a silent open connection is kept. The holder's probes keep a live one from silence. */
export const OPEN_MS: number = 24 * 3_600_000
/** How long any other is kept. Linux waits at most 120 s between retransmissions. */
export const CLOSED_MS = 150_000
/** After this time, a connection that is not open is the first to be evicted. */
const SETTLED_MS = 10_000
/** How far a client's numbers may be from the guest's. It is twice Linux's largest window. */
const DISTANCE_MAX = 2 ** 26
/** Gateways see the same segment at different times. Smaller differences prove no order. */
const SKEW_MS = 1_000

const WORDS = ['guest', 'clientFirst', 'offset', 'sequence', 'ack'] as const
const STATES = ['opening', 'open', 'finished', 'reset'] as const
/** The size of one encoded connection. */
export const SPLICE_BYTES = 40

/** The client's side of a connection to the shared address. */
export interface Caller extends End {
  readonly scheme: Scheme
}

export interface Splice {
  readonly client: Caller
  /** The guest's address. */
  readonly guest: number
  /** The client's initial sequence number, which tells reuses of its port apart. */
  readonly clientFirst: number
  /** The guest's sequence numbers minus those that the client sees. */
  readonly offset: number
  /** The guest's window scale minus the one that the client was told. */
  readonly windowShift: number
  readonly openedAt: MonotonicMs
  /** This field and the next three describe the guest's last segment. */
  state: (typeof STATES)[number]
  sequence: number
  ack: number
  seenAt: MonotonicMs
  probedAt: MonotonicMs
}

/** Packs a caller into one number of 49 bits. */
export function keyOf({ address, port, scheme }: Caller): number {
  return address * 0x2_0000 + port * 2 + (scheme === 'https' ? 1 : 0)
}

export class SpliceTable {
  readonly #byCaller = new Map<number, readonly Splice[]>()
  size = 0

  all(): Splice[] {
    return [...this.#byCaller.values()].flat()
  }

  /** Returns the caller's entries, at most one for each guest. */
  of(client: Caller): readonly Splice[] {
    return this.#byCaller.get(keyOf(client)) ?? []
  }

  find(client: Caller, guest: number): Splice | undefined {
    return this.of(client).find((one) => one.guest === guest)
  }

  /** Returns the entry that fits the numbers of a client's segment best, if any fits. */
  match(
    client: Caller,
    { sequence, ack }: { readonly sequence?: number; readonly ack?: number },
  ): Splice | undefined {
    let best: Splice | undefined
    let least = DISTANCE_MAX
    for (const one of this.of(client)) {
      const sent = sequence === undefined ? 0 : ahead(sequence, one.ack)
      const received = ack === undefined ? 0 : ahead(ack + one.offset, one.sequence)
      const distance = Math.abs(sent) + Math.abs(received)
      if (distance >= least) continue
      best = one
      least = distance
    }
    return best
  }

  /** Adds an entry, in place of the same guest's entry for that caller. */
  add(splice: Splice, now: MonotonicMs): void {
    const before = this.find(splice.client, splice.guest)
    if (before) this.delete(before)
    if (this.size >= SPLICES_MAX) this.#evict(now)
    this.#byCaller.set(keyOf(splice.client), this.of(splice.client).concat(splice))
    this.size++
  }

  delete(splice: Splice): void {
    const others = this.of(splice.client).filter((one) => one !== splice)
    if (others.length > 0) this.#byCaller.set(keyOf(splice.client), others)
    else this.#byCaller.delete(keyOf(splice.client))
    this.size--
  }

  /** Takes over another gateway's entry. Returns false if this table knows better. */
  merge(theirs: Splice, now: MonotonicMs): boolean {
    const own = this.find(theirs.client, theirs.guest)
    const time = own?.clientFirst === theirs.clientFirst ? 'seenAt' : 'openedAt'
    const isNews = own === undefined || theirs[time] > own[time] + SKEW_MS
    if (isNews) this.add(theirs, now)
    return isNews
  }

  /** Evicts what is long closed, and then from the guest that has the most: closed, then idle. */
  #evict(now: MonotonicMs): void {
    const all = this.all()
    const settled = all.filter((one) => one.state !== 'open' && now - one.seenAt >= SETTLED_MS)
    const byGuest = [...Map.groupBy(all, ({ guest }) => guest).values()]
    const [largest = []] = byGuest.sort((one, other) => other.length - one.length)
    const victims = (settled.length >= EVICTED_AT_ONCE ? settled : largest).sort(
      (one, other) =>
        Number(one.state === 'open') - Number(other.state === 'open') || one.seenAt - other.seenAt,
    )
    for (const one of victims.slice(0, EVICTED_AT_ONCE)) this.delete(one)
  }
}

export function hasExpired({ state, seenAt }: Splice, now: MonotonicMs): boolean {
  return now - seenAt >= (state === 'open' ? OPEN_MS : CLOSED_MS)
}

/** Encodes entries for another gateway. Times become ages, because its clock is different. */
export function encodeSplices(all: readonly Splice[], now: MonotonicMs): Uint8Array {
  const bytes = new Uint8Array(all.length * SPLICE_BYTES)
  const view = viewOf(bytes)
  const ageOf = (time: MonotonicMs): number => Math.min(Math.ceil(now - time), 0xffff_ffff)
  for (const [index, one] of all.entries()) {
    const at = index * SPLICE_BYTES
    for (const [word, name] of WORDS.entries()) view.setUint32(at + 4 * word, one[name])
    view.setUint32(at + 20, ageOf(one.openedAt))
    view.setUint32(at + 24, ageOf(one.seenAt))
    view.setUint32(at + 28, one.client.address)
    view.setUint16(at + 32, one.client.port)
    view.setUint8(at + 34, one.client.scheme === 'https' ? 1 : 0)
    view.setUint8(at + 35, STATES.indexOf(one.state))
    view.setInt8(at + 36, one.windowShift)
  }
  return bytes
}

/**
 * Decodes another gateway's entries.
 * @param askedAt - when they were requested, so that none seems newer than it is
 * @throws {GatewayMessageError} `ERR_GATEWAY_MESSAGE`
 */
export function decodeSplices(bytes: Uint8Array, askedAt: MonotonicMs): Splice[] {
  const length = bytes.length / SPLICE_BYTES
  if (!Number.isInteger(length) || length > SPLICES_MAX)
    throw new GatewayMessageError(
      `a table of spliced connections cannot have ${bytes.length} bytes`,
    )
  const view = viewOf(bytes)
  return Array.from({ length }, (_, index): Splice => {
    const at = index * SPLICE_BYTES
    const word = (name: (typeof WORDS)[number]): number =>
      view.getUint32(at + 4 * WORDS.indexOf(name))
    const scheme = view.getUint8(at + 34) === 1 ? 'https' : 'http'
    return {
      client: { address: view.getUint32(at + 28), port: view.getUint16(at + 32), scheme },
      guest: word('guest'),
      clientFirst: word('clientFirst'),
      offset: word('offset'),
      windowShift: view.getInt8(at + 36),
      openedAt: askedAt - view.getUint32(at + 20),
      state: STATES[view.getUint8(at + 35)] ?? 'reset',
      sequence: word('sequence'),
      ack: word('ack'),
      seenAt: askedAt - view.getUint32(at + 24),
      probedAt: -Infinity,
    }
  })
}
