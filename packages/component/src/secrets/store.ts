import type { AbortOptions, Defaulted } from '@mycelium/interface'
import * as z from 'zod'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '../records/record-store.ts'
import type { SharedSecret } from '../records/secret.ts'

/** The owner of a record knows its schema. Every field is written back as it was read. */
const codec = jsonCodec<object>(z.looseObject({}))

/** An entry with a secret, and the key of its record. */
export interface StoredEntry {
  readonly key: string
  readonly entry: object
}

/** Reads and changes the entries of one kind of secret. */
export class SecretStore {
  readonly secret: SharedSecret
  readonly #records: SignedRecordStore<object>

  constructor(deps: Defaulted<SignedRecordStoreDeps>, secret: SharedSecret) {
    this.secret = secret
    this.#records = new SignedRecordStore(deps, { codec })
  }

  /** Keeps {@link cached} up to date until the result is disposed of. */
  follow(changed: (key: string) => void): AsyncDisposable {
    return this.#records.follow({ prefix: this.secret.spec.records }, ({ key }) => changed(key))
  }

  get cachedKeys(): Iterable<string> {
    return this.#records.cached.keys()
  }

  cached(key: string): readonly object[] {
    const { value } = this.#records.cached.get(key) ?? {}
    return value ? this.#entriesOf(value) : []
  }

  async list(options: AbortOptions): Promise<StoredEntry[]> {
    const all = await this.#records.entries(this.secret.spec.records, options)
    return all.flatMap(([key, value]) => this.#entriesOf(value).map((entry) => ({ key, entry })))
  }

  /** Replaces each entry of a record. `change` returns an entry itself to leave it as it is. */
  async change(
    key: string,
    change: (entry: object) => object,
    options: AbortOptions,
  ): Promise<void> {
    const decide = (value: object | undefined) => {
      let isUnchanged = true
      for (const entry of value ? this.#entriesOf(value) : []) {
        const changed = change(entry)
        if (changed === entry) continue
        Object.assign(entry, { formerHolders: undefined }, changed)
        isUnchanged = false
      }
      return { value, isUnchanged }
    }
    await this.#records.update(key, decide, options)
  }

  #entriesOf(record: object): readonly object[] {
    // SAFETY: the component that declares the secret writes the records under its prefix.
    return this.secret.spec.entriesOf?.(record as never) ?? [record]
  }
}
