import {
  type RecordUpdate,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions, KeyValueState, Mutation } from '@mycelium/interface'
import { type Mirror, readPrefix } from '@mycelium/interface/mirror'
import { encodeJson } from '../core/record.ts'
import { StorageExistsError, StorageFormatError, StorageNotFoundError } from '../errors.ts'
import {
  definitionCodec,
  idsOf,
  type VolumeDefinition,
  withVersion,
} from './definitions/definition.ts'
import { DELETED_PREFIX, VOLUMES_PREFIX } from './paths.ts'

/**
 * How many tombstones are kept. A node that misses more deletions keeps those replicas and warns.
 */
const DELETED_MAX = 512

/** The volume definitions in the shared state, signed by authorities. */
export class VolumeStore implements AsyncDisposable {
  readonly #state: KeyValueState
  readonly #records: SignedRecordStore<VolumeDefinition>
  readonly #mirror: Mirror

  constructor(deps: SignedRecordStoreDeps) {
    this.#state = deps.state
    this.#records = new SignedRecordStore(deps, {
      codec: definitionCodec,
      onUnreadable: (cause) => {
        throw new StorageFormatError(cause.message, { cause })
      },
    })
    this.#mirror = this.#records.follow({ prefix: VOLUMES_PREFIX })
  }

  /** The definitions in this node's mirror, which may lag. */
  get all(): readonly VolumeDefinition[] {
    return this.#records.values
  }

  /** Reads the current definitions, skipping those that this version cannot decode. */
  async list(options: AbortOptions): Promise<VolumeDefinition[]> {
    return await this.#records.list(VOLUMES_PREFIX, options)
  }

  /** Reads the current definition of one volume. */
  async find(name: string, options: AbortOptions): Promise<VolumeDefinition> {
    const record = await this.#records.read(VOLUMES_PREFIX + name, options)
    if (record === undefined) throw new StorageNotFoundError(name)
    return record.value
  }

  async wasDeleted(id: string, options: AbortOptions): Promise<boolean> {
    return (await this.#state.get(DELETED_PREFIX + id, options)) !== undefined
  }

  async create(value: VolumeDefinition, options: AbortOptions): Promise<void> {
    const isCreated = await this.#records.create(VOLUMES_PREFIX + value.name, { value }, options)
    if (!isCreated) throw new StorageExistsError(value.name)
  }

  async change(
    volume: VolumeDefinition,
    change: (now: VolumeDefinition) => VolumeDefinition,
    options: AbortOptions,
  ): Promise<void> {
    await this.#update(volume, (now) => ({ value: change(now) }), options)
  }

  async delete(volume: VolumeDefinition, options: AbortOptions): Promise<void> {
    const alongside = await this.#tombstones(idsOf(volume), options)
    await this.#update(volume, () => ({ value: undefined, alongside }), options)
  }

  /** Records that the data under `unusedId` is deleted, also for nodes that are unreachable. */
  async forgetUnused(volume: VolumeDefinition, id: string, options: AbortOptions): Promise<void> {
    const alongside = await this.#tombstones([id], options)
    const without = (now: VolumeDefinition): VolumeDefinition =>
      now.unusedId === id ? withVersion({ ...now, unusedId: undefined }) : now
    await this.#update(volume, (now) => ({ value: without(now), alongside }), options)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }

  async #tombstones(ids: readonly string[], options: AbortOptions): Promise<Mutation[]> {
    const forgotten = (await readPrefix(this.#state, DELETED_PREFIX, options))
      .sort((one, other) => Number(other.modRevision - one.modRevision))
      .slice(DELETED_MAX - ids.length)
    return [
      ...ids.map((id) => this.#records.signedPut(DELETED_PREFIX + id, encodeJson({}))),
      ...forgotten.map(({ key }): Mutation => ({ type: 'delete', range: { key } })),
    ]
  }

  /** Updates this volume, and never a later one of the same name. */
  async #update(
    { name, id }: VolumeDefinition,
    decide: (now: VolumeDefinition) => RecordUpdate<VolumeDefinition | undefined>,
    options: AbortOptions,
  ): Promise<void> {
    const decideIfSame = (now?: VolumeDefinition) => {
      if (now?.id !== id) throw new StorageNotFoundError(name)
      return decide(now)
    }
    await this.#records.update(VOLUMES_PREFIX + name, decideIfSame, options)
  }
}
