/**
 * The audit log's logic, without I/O. It numbers, chains and signs entries, splits them into
 * segments, enforces the size limit, and merges events from unauthenticated peers. Effects must be
 * executed in order, each durable before the next begins.
 */
import type { MonotonicMs, UnixMs } from '@mycelium/interface'
import { textOf } from '../wire.ts'
import {
  NOTHING_BEFORE,
  SEGMENT_MAGIC,
  checkEntry,
  encodeAuditBody,
  encodeAuditPayload,
  sealFrame,
} from './audit-codec.ts'
import type { AuditBody } from './audit-codec.ts'
import type { AuditEntry } from './audit-entry.ts'
import { signedBytes } from './envelope.ts'
import type { Crypto, Signer } from './model.ts'
import { AuditRateLimiter } from './audit-rate-limiter.ts'
import type { Counted } from './audit-rate-limiter.ts'

/**
 * The number of unsigned entries after which the node signs. Until then, anyone with write access
 * can change them undetected. A lower value costs more signatures (200 bytes and a flush each).
 */
export const AUDIT_UNSIGNED_MAX = 64
/** The longest time that an entry stays unsigned. */
export const AUDIT_UNSIGNED_MS = 10_000
/**
 * Space reserved for entries written between the end of a segment and the deletion of the oldest.
 */
const AUDIT_RESERVE_BYTES = 65_536

export interface AuditTime {
  readonly now: MonotonicMs
  readonly unixMs: UnixMs
}

export interface AuditSegment {
  /** The number of the segment's first entry. */
  readonly first: number
  readonly bytes: number
}

/** The state at the end of an existing log. */
export interface AuditTail {
  readonly number: number
  /** The SHA-256 of the last payload. */
  readonly hash: Uint8Array
  /** The number of entries since the last signature. */
  readonly unsigned: number
  /** The segments, oldest first. New entries go to the last one. */
  readonly segments: readonly AuditSegment[]
}

export type AuditInput =
  /** Starts a new log, identified by 16 random bytes. */
  | { readonly kind: 'begin'; readonly id: Uint8Array }
  | {
      readonly kind: 'resume'
      readonly tail: AuditTail
      readonly tornBytes: number
      /** The key that has signed the log so far, if it is not the current signer. */
      readonly former?: Signer
    }
  | { readonly kind: 'entry'; readonly entry: AuditEntry }
  /** Records that `count` entries were dropped before they reached the core. */
  | { readonly kind: 'lost'; readonly count: number }
  | { readonly kind: 'rotate'; readonly signer: Signer }
  | { readonly kind: 'flush' }
  | { readonly kind: 'tick' }
  | { readonly kind: 'close' }

export type AuditEffect =
  /** Appends a frame to a segment. The first frame creates the file. */
  | { readonly kind: 'append'; readonly segment: number; readonly frame: Uint8Array }
  /** Replaces the head file with the newest signed payload. */
  | { readonly kind: 'head'; readonly payload: Uint8Array }
  | { readonly kind: 'drop'; readonly segment: number }

export interface AuditCoreInit {
  /** The maximum total size of all files. */
  readonly bytesMax: number
  /** The maximum size of one segment. */
  readonly segmentBytes: number
}

type EntryFields = Omit<AuditBody, 'number' | 'at' | 'previous' | 'key'>

export class AuditCore {
  readonly #sha256: Crypto['sha256']
  readonly #init: AuditCoreInit
  readonly #limiter = new AuditRateLimiter()
  #signer: Signer
  #number = 0
  #hash: Uint8Array = NOTHING_BEFORE
  #unsigned = 0
  #signAt: MonotonicMs | undefined
  #closed: AuditSegment[] = []
  #segment: { first: number; bytes: number } | undefined

  /** @throws {RangeError} `segmentBytes` is too small, or `bytesMax` does not fit two segments */
  constructor(
    deps: { readonly crypto: Pick<Crypto, 'sha256'>; readonly signer: Signer },
    init: AuditCoreInit,
  ) {
    const { bytesMax, segmentBytes } = init
    if (segmentBytes < AUDIT_RESERVE_BYTES) {
      throw new RangeError(`segmentBytes: at least ${AUDIT_RESERVE_BYTES} (got ${segmentBytes})`)
    }
    if (bytesMax < 2 * segmentBytes + AUDIT_RESERVE_BYTES) {
      const what = `at least two segments and ${AUDIT_RESERVE_BYTES} (got ${bytesMax})`
      throw new RangeError(`bytesMax: ${what}`)
    }
    this.#sha256 = (bytes) => deps.crypto.sha256(bytes)
    this.#signer = deps.signer
    this.#init = init
  }

  /** The number of the last entry, or 0 if there is none. */
  get number(): number {
    return this.#number
  }

  get bytes(): number {
    return this.#closedBytes() + (this.#segment?.bytes ?? 0)
  }

  /** @throws {RangeError} the entry is invalid; the state is unchanged */
  step(input: AuditInput, time: AuditTime): readonly AuditEffect[] {
    switch (input.kind) {
      case 'begin':
        return this.#sign({ event: 'audit:begun', detail: { id: textOf(input.id, 'hex') } }, time)
      case 'resume':
        return this.#resume(input, time)
      case 'entry': {
        const { isStranger, ...entry } = checkEntry(input.entry)
        if (isStranger !== true) return this.#write(entry, time)
        return this.#writeCounted(this.#limiter.take(entry, time.now), time)
      }
      case 'lost':
        return this.#write({ event: 'audit:lost', count: input.count }, time)
      case 'rotate':
        return this.#rotate(this.#signer, input.signer, time)
      case 'flush':
        return this.#writeCounted(this.#limiter.drain(), time)
      case 'tick':
        return [
          ...this.#writeCounted(this.#limiter.due(time.now), time),
          ...(this.#signAt !== undefined && this.#signAt <= time.now ? this.#signHead(time) : []),
        ]
      case 'close':
        return [
          ...this.#writeCounted(this.#limiter.drain(), time),
          ...this.#sign({ event: 'audit:closed' }, time),
        ]
    }
  }

  nextDeadline(): MonotonicMs | undefined {
    const ends = [this.#signAt, this.#limiter.nextDeadline()].filter((at) => at !== undefined)
    return ends.length === 0 ? undefined : Math.min(...ends)
  }

  #resume(
    { tail, tornBytes, former }: Extract<AuditInput, { kind: 'resume' }>,
    time: AuditTime,
  ): readonly AuditEffect[] {
    this.#number = tail.number
    this.#hash = tail.hash
    this.#closed = tail.segments.slice(0, -1)
    const last = tail.segments.at(-1)
    this.#segment = last && { ...last }
    const detail = { unsigned: tail.unsigned, tornBytes }
    return [
      ...(former === undefined ? [] : this.#rotate(former, this.#signer, time)),
      ...this.#sign({ event: 'audit:opened', detail }, time),
    ]
  }

  /** Writes the old key's last entry, which names the next key. */
  #rotate(former: Signer, next: Signer, time: AuditTime): readonly AuditEffect[] {
    this.#signer = former
    const effects = this.#sign({ event: 'audit:key', nextKey: next.publicKey }, time)
    this.#signer = next
    return effects
  }

  #writeCounted(counted: readonly Counted[], time: AuditTime): readonly AuditEffect[] {
    return counted.flatMap(({ entry, count }) =>
      this.#write({ ...entry, ...(count > 1 && { count }) }, time),
    )
  }

  #write(fields: EntryFields, time: AuditTime): readonly AuditEffect[] {
    const { effects } = this.#append(fields, time)
    this.#unsigned++
    this.#signAt ??= time.now + AUDIT_UNSIGNED_MS
    const isSegmentNew = this.#segment?.first === this.#number
    if (this.#unsigned >= AUDIT_UNSIGNED_MAX) return [...effects, ...this.#signHead(time)]
    // Cut now, because the entries up to the next signature could exceed the reserve.
    return isSegmentNew ? [...effects, ...this.#cut(time)] : effects
  }

  #signHead(time: AuditTime): readonly AuditEffect[] {
    return this.#sign({ event: 'audit:head' }, time)
  }

  #sign(fields: EntryFields, time: AuditTime): readonly AuditEffect[] {
    const { effects, payload } = this.#append(fields, time, this.#signer)
    this.#unsigned = 0
    this.#signAt = undefined
    return [...effects, { kind: 'head', payload }, ...this.#cut(time)]
  }

  #append(
    fields: EntryFields,
    { unixMs }: AuditTime,
    signer?: Signer,
  ): { readonly effects: readonly AuditEffect[]; readonly payload: Uint8Array } {
    const number = this.#number + 1
    const previous = this.#hash
    const key = signer && { key: signer.publicKey }
    const bodyBytes = encodeAuditBody({ ...fields, ...key, number, at: unixMs, previous })
    const signature = signer?.sign(signedBytes('audit', bodyBytes))
    const payload = encodeAuditPayload(bodyBytes, signature)
    this.#number = number
    this.#hash = this.#sha256(payload)
    const frame = sealFrame(payload, this.#hash)
    const segment = this.#assignSegment(frame.length)
    return { effects: [{ kind: 'append', segment, frame }], payload }
  }

  /** Assigns the next frame to a segment, and returns that segment's first entry number. */
  #assignSegment(bytes: number): number {
    let segment = this.#segment
    if (segment !== undefined && segment.bytes + bytes > this.#init.segmentBytes) {
      this.#closed.push(segment)
      segment = undefined
    }
    segment ??= { first: this.#number, bytes: SEGMENT_MAGIC.length }
    segment.bytes += bytes
    this.#segment = segment
    return segment.first
  }

  /** Drops the oldest segments if the size limit requires it, after a signed entry that says so. */
  #cut(time: AuditTime): readonly AuditEffect[] {
    const { bytesMax, segmentBytes } = this.#init
    const room = bytesMax - segmentBytes - AUDIT_RESERVE_BYTES
    const dropped: AuditSegment[] = []
    while (this.#closedBytes() > room) {
      const oldest = this.#closed.shift()
      if (oldest === undefined) break
      dropped.push(oldest)
    }
    if (dropped.length === 0) return []
    const first = this.#closed[0]?.first ?? this.#segment?.first ?? this.#number
    const { effects, payload } = this.#append(
      { event: 'audit:cut', detail: { first } },
      time,
      this.#signer,
    )
    this.#unsigned = 0
    this.#signAt = undefined
    return [
      ...effects,
      { kind: 'head', payload },
      ...dropped.map((segment) => ({ kind: 'drop', segment: segment.first }) as const),
    ]
  }

  #closedBytes(): number {
    return this.#closed.reduce((sum, { bytes }) => sum + bytes, 0)
  }
}
