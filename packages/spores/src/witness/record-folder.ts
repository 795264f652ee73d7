/** The records of one witness voter in the witness's storage. None is ever replaced or removed. */
import type { AbortOptions, Clock, Place } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { withTimeout } from '@mycelium/interface/system'
import type { VoteRecord } from '../core/witness/witness-vote.ts'
import type { Trouble } from '../core/witness/pair-standing.ts'
import type { WitnessCall } from '../core/witness/slowest-call.ts'
import { addressOf } from '../core/witness/witness-names.ts'
import type { ThirdDeps } from './witness-types.ts'
import { ERROR_CHARS_MAX } from './note-wire.ts'
import { type Pairing, pathOf, readVote, signVote, type StoredRecord } from './record-wire.ts'

/** The timeout of one call to a witness. It is longer than sleeping disks take to spin up. */
const WITNESS_CALL_MS_MAX = 15_000
/** The maximum number of records that one poll reads or recreates. The next poll continues. */
const RECORDS_AT_ONCE_MAX = 256

export interface RecordFolderDeps extends ThirdDeps {
  readonly clock: Clock
  /** Aborts all calls. */
  readonly signal: AbortSignal
  /** Called when the witness has responded to a call. */
  answered(call: WitnessCall): void
}

/** The result of one access to the witness. */
export interface FolderReading {
  readonly newest?: StoredRecord
  readonly trouble?: Trouble
  /** True if the known record is gone, so the other machine may have taken the vote. */
  readonly isReplaced?: boolean
  /** The stamp in the other machine's probe, or 0 if there is none. */
  readonly stamp?: number
}

const LOST: FolderReading = { trouble: { why: 'place-lost' } }

const TROUBLE_BY_CODE: Readonly<Record<string, Trouble['why']>> = {
  ERR_PLACE_FULL: 'place-full',
  ERR_SPORES_RECORD: 'place-lost',
}

/** Accesses the records. No method rejects; a failure is returned as the finding's `trouble`. */
export class RecordFolder {
  readonly #deps: RecordFolderDeps
  readonly #pairing: Pairing
  #first: StoredRecord | undefined
  #founding: Promise<FolderReading> | undefined

  constructor(deps: RecordFolderDeps, pairing: Pairing) {
    this.#deps = deps
    this.#pairing = pairing
  }

  /**
   * Creates the directory and record 1. It is tried only once: a retry could leave one copy on a
   * NAS and another under its mount point, and each would pass for the voter.
   */
  found(record: VoteRecord): void {
    this.#founding ??= this.#access(async (place) => {
      await this.#create(place, signVote(this.#deps, this.#pairing, record), [])
      return {}
    })
  }

  /** Checks that the known record still exists, and reads those that follow it. */
  async poll(known: StoredRecord | undefined): Promise<FolderReading> {
    return await this.#access((place) => this.#poll(place, known))
  }

  /**
   * Tests whether the witness accepts a write. It creates directories, so call it only after a
   * successful read.
   */
  async probe(stamp: number): Promise<FolderReading> {
    const path = this.#probePath('self')
    return await this.#access(async (place) => {
      await this.#call((options) => place.write(path, Buffer.from(String(stamp)), options))
      return {}
    })
  }

  async readProbe(): Promise<FolderReading> {
    return await this.#access(async (place) => {
      const bytes = await this.#call((options) => place.read(this.#probePath('other'), options))
      return { stamp: Number(new TextDecoder().decode(bytes)) || 0 }
    })
  }

  #probePath(whose: 'self' | 'other'): string {
    const { third, self, other } = this.#pairing
    const first = self < other ? 'self' : 'other'
    return pathOf(third, whose === first ? 'probe-a' : 'probe-b')
  }

  /** Creates the record that follows `known`, or reads the one that is already there. */
  async append(known: StoredRecord, wanted: VoteRecord): Promise<FolderReading> {
    return await this.#access(async (place) => {
      const first = (this.#first ??= await this.#read(place, 1))
      if (first === undefined) return { trouble: { why: 'place-empty' } }
      const record = signVote(this.#deps, this.#pairing, wanted)
      try {
        if (await this.#create(place, record, [first, known])) return { newest: record }
      } catch (error) {
        if (codeOf(error) !== 'ERR_PLACE_CHANGED') throw error
      }
      return await this.#poll(place, known)
    })
  }

  /**
   * Recreates lost records as held, from the last surviving one up to the holder's own. So the
   * other machine finds the vote held, whichever number it knows. The holder's own comes last,
   * because a read that finds it assumes that all is well.
   */
  async repair(held: StoredRecord): Promise<FolderReading> {
    return await this.#access(async (place) => {
      const first = this.#first
      if (first === undefined) return LOST
      let last = await this.#lastLeft(place, first, held.number)
      const end = Math.min(held.number, last.number + RECORDS_AT_ONCE_MAX)
      // A record held by the other may be old or created since the loss, and nothing tells which.
      while (last.holder !== this.#pairing.other) {
        if (last.number === end) return await this.#poll(place, held)
        const record = signVote(this.#deps, this.#pairing, { ...held, number: last.number + 1 })
        const isMade = await this.#create(place, record, [first, last])
        const next = isMade ? record : await this.#read(place, record.number)
        if (next === undefined) return LOST
        last = next
      }
      return { ...LOST, isReplaced: true }
    })
  }

  /**
   * Finds the last surviving record by bisection. A witness that is rolled back loses its newest
   * ones.
   */
  async #lastLeft(place: Place, first: StoredRecord, lost: number): Promise<StoredRecord> {
    let [last, missing] = [first, lost]
    while (missing - last.number > 1) {
      const number = Math.floor((last.number + missing) / 2)
      const found = await this.#read(place, number)
      if (found === undefined) missing = number
      else last = found
    }
    return last
  }

  async #poll(place: Place, known: StoredRecord | undefined): Promise<FolderReading> {
    const founded = await this.#founding
    const from = known?.number ?? 1
    const read = (number: number): Promise<StoredRecord | undefined> => this.#read(place, number)
    const [first, last, following] = await Promise.all([read(1), read(from), read(from + 1)])
    if (first === undefined) return { trouble: { ...founded?.trouble, why: 'place-empty' } }
    this.#first ??= first
    if (last === undefined) return LOST
    if (known !== undefined && Buffer.compare(known.bytes, last.bytes) !== 0) {
      return { ...LOST, isReplaced: true }
    }
    let newest = last
    for (let next = following; next !== undefined; next = await read(newest.number + 1)) {
      newest = next
      if (next.number - from >= RECORDS_AT_ONCE_MAX) return { newest, trouble: { why: 'forming' } }
    }
    return { newest }
  }

  async #read(place: Place, number: number): Promise<StoredRecord | undefined> {
    const path = pathOf(this.#pairing.third, number)
    const bytes = await this.#call((options) => place.read(path, options))
    return bytes && readVote(this.#deps, this.#pairing, { number, bytes })
  }

  async #create(
    place: Place,
    record: StoredRecord,
    known: readonly StoredRecord[],
  ): Promise<boolean> {
    const { third } = this.#pairing
    const beside = known.map(({ number, bytes }) => ({ path: pathOf(third, number), data: bytes }))
    const path = pathOf(third, record.number)
    return await this.#call((options) => place.create(path, record.bytes, { ...options, beside }), {
      isCreation: true,
    })
  }

  async #call<T>(
    call: (options: AbortOptions) => Promise<T>,
    { isCreation = false } = {},
  ): Promise<T> {
    const askedAt = this.#deps.clock.now()
    const bound = { clock: this.#deps.clock, ms: WITNESS_CALL_MS_MAX, signal: this.#deps.signal }
    const result = await withTimeout(bound, (signal) => call({ signal }))
    this.#deps.answered({ askedAt, isCreation })
    return result
  }

  async #access(work: (place: Place) => Promise<FolderReading>): Promise<FolderReading> {
    const { place: id } = addressOf(this.#pairing.third)
    const named = this.#deps.places().find((one) => one.id === id)
    if (named === undefined) return { trouble: { why: 'unable' } }
    try {
      return await work(named.place)
    } catch (cause) {
      const words = messageOf(cause)
      const error = words.slice(0, ERROR_CHARS_MAX).toWellFormed()
      return { trouble: { why: TROUBLE_BY_CODE[codeOf(cause)] ?? 'place-away', error } }
    }
  }
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}
