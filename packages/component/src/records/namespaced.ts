/** Declares which records belong or refer to a namespace, so that nobody else has to read them. */
import type { AbortOptions, UnixMs } from '@mycelium/interface'
import type { ZodType } from 'zod'
import { DEFAULT_NAMESPACE } from '../core/access-rule.ts'
import type { Usage } from '../core/usage.ts'
import { ConflictError } from '../errors.ts'
import { NAMESPACES_PREFIX, namespaceStore, refuseUnknownNamespace } from './namespaces.ts'
import {
  joinGuards,
  jsonCodec,
  type RecordGuard,
  SignedRecordStore,
  type SignedRecordStoreDeps,
  type SignedRecordStoreInit,
} from './record-store.ts'

/** How often a guarded update is tried. In each round, one writer of a namespace succeeds. */
const ATTEMPTS_MAX = 64

/** One place where a record names a namespace. */
export interface NamespaceReference {
  readonly namespace: string
  /** Why the namespace cannot be removed: `shop still has the project web`. */
  readonly message: string
  /** The command that ends the reference. */
  readonly fix: string
}

export interface NamespacedSpec<Value> {
  /** The key prefix of the records, which are JSON. */
  readonly records: string
  /** The fields that the functions below need. It should accept every version of the records. */
  readonly schema: ZodType<Value>
  /** Lists the references. If a record belongs to a namespace, that one is the first. */
  referencesOf(record: Value): readonly NamespaceReference[]
  /**
   * True if commands name a record as their target, by the rest of its key. A remote caller then
   * needs the command's role in the record's namespace.
   * @default false
   */
  readonly isTarget?: boolean
  /** Returns what a record uses of the quota of its namespace. */
  usageOf?(record: Value): Usage
  /**
   * Returns a record without what ends with a namespace, or `undefined` to delete it. The schema
   * must then keep unknown fields.
   * @default nothing ends, so each reference prevents the removal
   */
  without?(record: Value, namespace: string, now: UnixMs): Value | undefined
}

/** Reads one kind of records for their namespaces, and keeps their references valid. */
export class NamespacedRecords<Value = unknown> {
  readonly spec: NamespacedSpec<Value>

  constructor(spec: NamespacedSpec<Value>) {
    this.spec = spec
  }

  /**
   * Returns the options for the store that writes these records. Its updates then refuse a new
   * reference to a namespace that does not exist, or that is removed at the same time.
   */
  guarded<Stored>(deps: SignedRecordStoreDeps): Omit<SignedRecordStoreInit<Stored>, 'codec'> {
    const namespaces = namespaceStore(deps)
    const namedBy = (record: unknown): string[] =>
      record === undefined ? [] : this.#namespacesIn(this.spec.schema.parse(record))
    return {
      attemptsMax: ATTEMPTS_MAX,
      guardOf: async ({ before, after }, options) => {
        const known = [DEFAULT_NAMESPACE, ...namedBy(before)]
        const guards = [...new Set(namedBy(after))]
          .filter((name) => !known.includes(name))
          .map(
            async (name) =>
              (await namespaces.guard(NAMESPACES_PREFIX + name, options)) ??
              refuseUnknownNamespace(name),
          )
        return joinGuards(await Promise.all(guards))
      },
    }
  }

  /** Returns the namespace of the record of this name. Rejects if that record is unreadable. */
  async namespaceOf(
    deps: SignedRecordStoreDeps,
    name: string,
    options: AbortOptions,
  ): Promise<string | undefined> {
    const record = await this.#storeIn(deps).read(this.spec.records + name, options)
    return record && this.#ownerOf(record.value)
  }

  /** Lists the readable records, each with the namespace that it belongs to. */
  async list(
    deps: SignedRecordStoreDeps,
    options: AbortOptions,
  ): Promise<{ name: string; namespace: string; usage: Usage | undefined }[]> {
    const { spec } = this
    return (await this.#storeIn(deps).entries(spec.records, options)).map(([key, record]) => ({
      name: key.slice(spec.records.length),
      namespace: this.#ownerOf(record),
      usage: spec.usageOf?.(record),
    }))
  }

  /**
   * Returns the changes after which none of these records names a namespace. Rejects with
   * `ERR_NODE_CONFLICT` if one still would, and with `ERR_NODE_NOT_READY` if one is unreadable.
   */
  async release(
    deps: SignedRecordStoreDeps,
    namespace: string,
    options: AbortOptions,
  ): Promise<RecordGuard> {
    const [{ spec }, store] = [this, this.#storeIn(deps)]
    const released = (record: Value | undefined): Value | undefined => {
      const rest =
        record !== undefined && spec.without
          ? spec.without(record, namespace, deps.clock.unixMs())
          : record
      const references = rest === undefined ? [] : spec.referencesOf(rest)
      const kept = references.find((one) => one.namespace === namespace)
      if (kept) throw new ConflictError(kept.message, { remedy: kept.fix })
      return rest
    }
    const guards: RecordGuard[] = []
    for (const [key, record] of await store.allEntries(spec.records, options)) {
      if (!this.#namespacesIn(record).includes(namespace)) continue
      // This refuses first, because only a spec with `without` has a schema that keeps all fields.
      released(record)
      guards.push(await store.prepare(key, released, options))
    }
    return joinGuards(guards)
  }

  #namespacesIn(record: Value): string[] {
    return this.spec.referencesOf(record).map(({ namespace }) => namespace)
  }

  #ownerOf(record: Value): string {
    return this.#namespacesIn(record)[0] ?? DEFAULT_NAMESPACE
  }

  #storeIn(deps: SignedRecordStoreDeps): SignedRecordStore<Value> {
    return new SignedRecordStore(deps, { codec: jsonCodec(this.spec.schema) })
  }
}
