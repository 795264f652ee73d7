/** Typed, signed records in the shared state: what the `store.ts` of a component is built on. */
import {
  createCrypto,
  type Crypto,
  type NetworkId,
  type Signer,
  signRecord,
  verifyRecord,
} from '@mycelium/identity'
import type {
  AbortOptions,
  Clock,
  Compare,
  Defaulted,
  KeyValue,
  KeyValueState,
  Logger,
  Mutation,
  UnixMs,
} from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { Mirror, readPrefix } from '@mycelium/interface/mirror'
import { withClock } from '@mycelium/interface/system'
import type { ZodType } from 'zod'
import { NotReadyError } from '../errors.ts'

/** How often an update is tried by default, while other nodes change the same record. */
const ATTEMPTS_MAX = 8

type Put = Mutation & { readonly type: 'put' }

/** A codec converts between a value and the content of its record. */
export interface RecordCodec<Value> {
  encode(value: Value): Uint8Array
  /** Returns `undefined` for a format that this version does not know. Throws if it is invalid. */
  decode(content: Uint8Array, key: string): Value | undefined
}

/** The value of a record whose signature has been verified. */
export interface StoredRecord<Value> {
  readonly value: Value
  /** When it was written, by the writer's clock. The time grows with each update of a key. */
  readonly at: UnixMs
}

/** What one attempt of {@link SignedRecordStore.update} writes. */
export interface RecordUpdate<Value> {
  /** The new value. `undefined` deletes the record. */
  readonly value: Value
  /** If true, nothing is written. */
  readonly isUnchanged?: boolean
  /** Mutations of other keys, which are made in the same transaction. */
  readonly alongside?: readonly Mutation[]
  /** Conditions on other keys. If one fails, the update starts again. */
  readonly conditions?: readonly Compare[]
}

/** What a transaction must include, so that it fails if what was read no longer holds. */
export type RecordGuard = Required<Pick<RecordUpdate<never>, 'alongside' | 'conditions'>>

export interface SignedRecordStoreDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly signer: Signer
  readonly state: KeyValueState
  readonly network: NetworkId
}

export interface SignedRecordStoreInit<Value> {
  readonly codec: RecordCodec<Value>
  /**
   * How often an update is tried. Of the nodes that write one key at once, one succeeds per round.
   *
   * @default 8
   */
  readonly attemptsMax?: number
  /**
   * Whether `follow` caches the last known records until it has first reached a majority.
   *
   * @default false
   */
  readonly acceptsStale?: boolean
  /**
   * Is called when `read` or `update` finds a record that is invalid or of a later version. It
   * throws the error for the caller, or returns to have the record treated as absent.
   *
   * @default it throws `error`
   */
  readonly onUnreadable?: (error: NotReadyError) => void
  /**
   * Returns what each transaction of `update` must include besides. It may reject to refuse.
   *
   * @default nothing
   */
  guardOf?(
    change: { readonly before: Value | undefined; readonly after: Value | undefined },
    options: AbortOptions,
  ): Promise<RecordGuard>
}

/** Returns a guard that holds only if all of these do. */
export function joinGuards(guards: readonly RecordGuard[]): RecordGuard {
  return {
    alongside: guards.flatMap(({ alongside }) => alongside),
    conditions: guards.flatMap(({ conditions }) => conditions),
  }
}

/** Returns a codec for JSON. With a loose schema, fields of later versions survive an update. */
export function jsonCodec<Value>(schema: ZodType<Value>): RecordCodec<Value> {
  return {
    encode: (value) => Buffer.from(JSON.stringify(value)),
    decode: (content) => {
      try {
        return schema.parse(JSON.parse(Buffer.from(content).toString()))
      } catch {
        return undefined
      }
    },
  }
}

/**
 * Verifies and decodes one record. The signature is checked first, so that only what a member has
 * really written is reported as being of a later version.
 *
 * @throws {NotReadyError} `ERR_NODE_NOT_READY`: the record is invalid, or of a later version
 */
export function openRecord<Value>(
  codec: RecordCodec<Value>,
  { crypto, network }: { readonly crypto: Crypto; readonly network: NetworkId },
  { key, value: bytes }: Pick<KeyValue, 'key' | 'value'>,
): StoredRecord<Value> {
  const record = verifyRecord(crypto, { network, key }, bytes)
  if ('refused' in record) {
    const { refused, ...options } = record
    const message = `the record at ${key} is not valid: ${refused}`
    // The cause has the released code of the same failure in the library of the shared state.
    const cause = Object.assign(new Error(message, options), { code: 'ERR_SPORES_RECORD' })
    throw new NotReadyError(message, { cause })
  }
  try {
    const value = codec.decode(record.content, key)
    if (value !== undefined) return { value, at: record.at }
  } catch (cause) {
    throw new NotReadyError((cause as Error).message, { cause })
  }
  throw new NotReadyError(`${key} is of a later version`, { fix: 'update this node' })
}

/**
 * Reads, follows and updates signed records of one type. The write policy of the shared state
 * decides who may write a key. Methods also reject as those of `KeyValueState` do.
 */
export class SignedRecordStore<Value> {
  readonly #deps: SignedRecordStoreDeps
  readonly #init: SignedRecordStoreInit<Value>
  readonly #crypto = createCrypto()
  readonly #cached = new Map<string, StoredRecord<Value>>()

  constructor(deps: Defaulted<SignedRecordStoreDeps>, init: SignedRecordStoreInit<Value>) {
    this.#deps = withClock(deps)
    this.#init = init
  }

  /** The readable records that {@link follow} has seen, by key. They may lag behind the state. */
  get cached(): ReadonlyMap<string, StoredRecord<Value>> {
    return this.#cached
  }

  /** The values of {@link cached}. */
  get values(): Value[] {
    return [...this.#cached.values()].map(({ value }) => value)
  }

  /**
   * Keeps {@link cached} up to date until the returned mirror is stopped. An unreadable record is
   * logged and left out.
   *
   * @param changed - is called after each change of the cache
   */
  follow(
    range: { readonly prefix: string } | { readonly key: string },
    changed?: (change: { readonly key: string; readonly isUnreadable: boolean }) => void,
  ): Mirror {
    return new Mirror(this.#deps, {
      prefix: 'key' in range ? range.key : range.prefix,
      acceptsStale: this.#init.acceptsStale,
      changed: (key, current) => {
        if ('key' in range && key !== range.key) return
        this.#cached.delete(key)
        try {
          if (current) this.#cached.set(key, this.#open(current))
        } catch (error) {
          this.#deps.logger.log('warn', 'an unreadable record is ignored', {
            key,
            error: String(error),
          })
        }
        changed?.({ key, isUnreadable: current !== undefined && !this.#cached.has(key) })
      },
    })
  }

  /** Reads the current values under a prefix. It skips unreadable ones, which `follow` logs. */
  async list(prefix: string, options: AbortOptions): Promise<Value[]> {
    return (await this.entries(prefix, options)).map(([, value]) => value)
  }

  /** Reads as {@link list} does, and returns each value with its key. */
  async entries(prefix: string, options: AbortOptions): Promise<(readonly [string, Value])[]> {
    return (await readPrefix(this.#deps.state, prefix, signalOnly(options))).flatMap((item) => {
      try {
        return [[item.key, this.#open(item).value] as const]
      } catch {
        return []
      }
    })
  }

  /** Reads as {@link entries} does, but rejects as `onUnreadable` says instead of skipping. */
  async allEntries(prefix: string, options: AbortOptions): Promise<(readonly [string, Value])[]> {
    return (await readPrefix(this.#deps.state, prefix, signalOnly(options))).flatMap((item) => {
      const record = this.#openOrRefuse(item)
      return record ? [[item.key, record.value] as const] : []
    })
  }

  /** Reads the current record. Rejects as `onUnreadable` says if it cannot be read. */
  async read(key: string, options: AbortOptions): Promise<StoredRecord<Value> | undefined> {
    return this.#openOrRefuse(await this.#deps.state.get(key, signalOnly(options)))
  }

  /**
   * Writes a new record together with `alongside`, but only if none of their keys exists.
   *
   * @returns false if a key exists, and then nothing is written
   */
  async create(
    key: string,
    { value, alongside = [] }: { readonly value: Value; readonly alongside?: readonly Put[] },
    options: AbortOptions,
  ): Promise<boolean> {
    const success = [this.signedPut(key, this.#init.codec.encode(value)), ...alongside]
    const compare = success.map((put) => ({ key: put.key, modRevision: 0n }))
    return (await this.#deps.state.transact({ compare, success }, signalOnly(options))).succeeded
  }

  /**
   * Reads a record, asks `decide`, and writes the result with compare-and-swap. If another node
   * was faster, it starts again, and after `attemptsMax` attempts rejects `ERR_NODE_NOT_READY`.
   *
   * @param decide - gets the current value, may be called several times, and throws to refuse
   */
  async update<After extends Value | undefined>(
    key: string,
    decide: (current: Value | undefined) => RecordUpdate<After> | Promise<RecordUpdate<After>>,
    options: AbortOptions,
  ): Promise<StoredRecord<After>> {
    const { state } = this.#deps
    const { attemptsMax = ATTEMPTS_MAX } = this.#init
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      const stored = await state.get(key, signalOnly(options))
      const { value: current, at: before = 0 } = this.#openOrRefuse(stored) ?? {}
      const { value, isUnchanged, alongside = [], conditions = [] } = await decide(current)
      if (isUnchanged) return { value, at: before }
      const guard = await this.#init.guardOf?.({ before: current, after: value }, options)
      const at = this.#timeAfter(before)
      const own = { key, modRevision: stored?.modRevision ?? 0n }
      const compare = [own, ...conditions, ...(guard?.conditions ?? [])]
      const success = [this.#mutationOf(key, value, at), ...alongside, ...(guard?.alongside ?? [])]
      const { succeeded } = await state.transact({ compare, success }, signalOnly(options))
      if (succeeded) return { value, at }
    }
    throw new NotReadyError(`other nodes keep changing ${key}`, { fix: 'try again' })
  }

  /**
   * Reads a record as a guard for the update of another. Of the updates that use the result of one
   * read, only the first succeeds, because it writes this record again.
   */
  async guard(
    key: string,
    options: AbortOptions,
  ): Promise<Required<Omit<RecordUpdate<Value>, 'isUnchanged'>> | undefined> {
    const stored = await this.#deps.state.get(key, signalOnly(options))
    const record = this.#openOrRefuse(stored)
    if (stored === undefined || record === undefined) return undefined
    const { value, at } = record
    return {
      value,
      alongside: [this.signedPut(key, this.#init.codec.encode(value), at + 1)],
      conditions: [{ key, modRevision: stored.modRevision }],
    }
  }

  /**
   * Reads a record, and returns its change for the transaction of another record's update.
   *
   * @param by - returns the new value, or `undefined` to delete the record
   */
  async prepare(
    key: string,
    by: (current: Value | undefined) => Value | undefined,
    options: AbortOptions,
  ): Promise<RecordGuard> {
    const stored = await this.#deps.state.get(key, signalOnly(options))
    const { value, at = 0 } = this.#openOrRefuse(stored) ?? {}
    return {
      alongside: [this.#mutationOf(key, by(value), this.#timeAfter(at))],
      conditions: [{ key, modRevision: stored?.modRevision ?? 0n }],
    }
  }

  /** Returns a mutation that writes any content as a signed record, for use in `alongside`. */
  signedPut(key: string, content: Uint8Array, at = Math.floor(this.#deps.clock.unixMs())): Put {
    const { signer, network } = this.#deps
    return { type: 'put', key, value: signRecord(signer, { network, key }, { at, content }) }
  }

  #timeAfter(before: UnixMs): UnixMs {
    return Math.max(Math.floor(this.#deps.clock.unixMs()), before + 1)
  }

  #mutationOf(key: string, value: Value | undefined, at: UnixMs): Mutation {
    if (value === undefined) return { type: 'delete', range: { key } }
    return this.signedPut(key, this.#init.codec.encode(value), at)
  }

  #open(stored: KeyValue): StoredRecord<Value> {
    return openRecord(
      this.#init.codec,
      { crypto: this.#crypto, network: this.#deps.network },
      stored,
    )
  }

  #openOrRefuse(stored: KeyValue | undefined): StoredRecord<Value> | undefined {
    try {
      return stored && this.#open(stored)
    } catch (error) {
      if (!this.#init.onUnreadable) throw error
      // SAFETY: `openRecord` throws nothing else.
      this.#init.onUnreadable(error as NotReadyError)
      return undefined
    }
  }
}
