import type { AbortOptions, Defaulted } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import type { ZodType } from 'zod'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
  type SignedRecordStoreInit,
} from './record-store.ts'

/** Stores JSON records by name under one key prefix of the shared state, signed by full nodes. */
export class NamedStore<Value> {
  readonly #records: SignedRecordStore<Value>
  readonly #prefix: string

  constructor(
    deps: Defaulted<SignedRecordStoreDeps>,
    prefix: string,
    schema: ZodType<Value>,
    init: Omit<SignedRecordStoreInit<Value>, 'codec'> = {},
  ) {
    this.#records = new SignedRecordStore(deps, { ...init, codec: jsonCodec(schema) })
    this.#prefix = prefix
  }

  /** Keeps {@link all} up to date until the result is disposed of. */
  follow(changed?: () => void): AsyncDisposable & Pick<Mirror, 'whole'> {
    return this.#records.follow({ prefix: this.#prefix }, changed)
  }

  /** The locally cached records, which may be stale. */
  get all(): readonly Value[] {
    return this.#records.values
  }

  /** Reads the current records, skipping those that this version cannot parse. */
  async list(options: AbortOptions): Promise<Value[]> {
    return await this.#records.list(this.#prefix, options)
  }

  async find(name: string, options: AbortOptions): Promise<Value | undefined> {
    return (await this.#records.read(this.#prefix + name, options))?.value
  }

  /** Replaces a record, or deletes it if `by` returns undefined. `by` may throw to refuse. */
  async replace<After extends Value | undefined>(
    name: string,
    by: (now: Value | undefined) => After,
    options: AbortOptions,
  ): Promise<After> {
    const decide = (now: Value | undefined) => {
      const value = by(now)
      return { value, isUnchanged: JSON.stringify(value) === JSON.stringify(now) }
    }
    return (await this.#records.update(this.#prefix + name, decide, options)).value
  }
}
