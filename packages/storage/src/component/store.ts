import { type NodeContext, NotReadyError } from '@mycelium/component'
import { createCrypto } from '@mycelium/identity'
import type { AbortOptions, KeyValue, Mutation, Revision } from '@mycelium/interface'
import { Mirror, putRecord, readPrefix, readRecord } from '@mycelium/spores'
import type { PrimaryState } from '@mycelium/spores/component'
import { encodeJson } from '../core/record.ts'
import { StorageExistsError, StorageFormatError, StorageNotFoundError } from '../errors.ts'
import { decodeDefinition, type VolumeDefinition } from './definition.ts'
import { DELETED_PREFIX, VOLUMES_PREFIX } from './paths.ts'

/** Others change the same volume: each attempt sees what they did. */
const ATTEMPTS_MAX = 8
/** A node that misses more deletions keeps those copies, and says so. */
const DELETED_MAX = 512

type DefinitionsDeps = Pick<NodeContext, 'clock' | 'logger' | 'signer'> &
  Pick<PrimaryState, 'state' | 'network'>

interface Known {
  readonly definition: VolumeDefinition
  readonly modRevision: Revision
  readonly at: number
}

/** The volumes of the network, as authorities have signed them. */
export class VolumeStore implements AsyncDisposable {
  readonly #deps: DefinitionsDeps
  readonly #crypto = createCrypto()
  readonly #known = new Map<string, VolumeDefinition>()
  readonly #mirror: Mirror

  constructor(deps: DefinitionsDeps) {
    this.#deps = deps
    this.#mirror = new Mirror(deps, {
      prefix: VOLUMES_PREFIX,
      changed: (key, current) => {
        this.#known.delete(key)
        try {
          if (current) this.#known.set(key, this.#decode(current).definition)
        } catch (error) {
          deps.logger.log('warn', 'a volume is left alone', { error: String(error) })
        }
      },
    })
  }

  /** As far as this node has heard. */
  get all(): readonly VolumeDefinition[] {
    return [...this.#known.values()]
  }

  /** As they are now, but for those that this version cannot read. */
  async list(options: AbortOptions): Promise<VolumeDefinition[]> {
    return (await readPrefix(this.#deps.state, VOLUMES_PREFIX, options)).flatMap((item) => {
      try {
        return [this.#decode(item).definition]
      } catch {
        return [] // the log has it from the mirror
      }
    })
  }

  /** As it is now. */
  async find(name: string, options: AbortOptions): Promise<VolumeDefinition> {
    return (await this.#read(name, options)).definition
  }

  async wasDeleted(id: string, options: AbortOptions): Promise<boolean> {
    return (await this.#deps.state.get(DELETED_PREFIX + id, options)) !== undefined
  }

  async create(definition: VolumeDefinition, options: AbortOptions): Promise<void> {
    const key = VOLUMES_PREFIX + definition.name
    const transaction = {
      compare: [{ key, modRevision: 0n }],
      success: [this.#put(key, definition)],
    }
    const { succeeded } = await this.#deps.state.transact(transaction, options)
    if (!succeeded) throw new StorageExistsError(definition.name)
  }

  async change(
    volume: VolumeDefinition,
    change: (now: VolumeDefinition) => VolumeDefinition,
    options: AbortOptions,
  ): Promise<void> {
    await this.#replace(volume, options, (key, { definition, at }) => [
      this.#put(key, change(definition), at),
    ])
  }

  async delete(volume: VolumeDefinition, options: AbortOptions): Promise<void> {
    const forgotten = (await readPrefix(this.#deps.state, DELETED_PREFIX, options))
      .sort((one, other) => Number(other.modRevision - one.modRevision))
      .slice(DELETED_MAX - 1)
    await this.#replace(volume, options, (own) => [
      this.#put(DELETED_PREFIX + volume.id, {}),
      ...[{ key: own }, ...forgotten].map(({ key }): Mutation => ({
        type: 'delete',
        range: { key },
      })),
    ])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }

  async #replace(
    { name, id }: VolumeDefinition,
    options: AbortOptions,
    by: (key: string, now: Known) => Mutation[],
  ): Promise<void> {
    const key = VOLUMES_PREFIX + name
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const now = await this.#read(name, options)
      if (now.definition.id !== id) throw new StorageNotFoundError(name)
      const transaction = {
        compare: [{ key, modRevision: now.modRevision }],
        success: by(key, now),
      }
      if ((await this.#deps.state.transact(transaction, options)).succeeded) return
    }
    throw new NotReadyError(`others change volume ${name} all the time`, { fix: 'try again' })
  }

  async #read(name: string, options: AbortOptions): Promise<Known> {
    const current = await this.#deps.state.get(VOLUMES_PREFIX + name, options)
    if (current === undefined) throw new StorageNotFoundError(name)
    return this.#decode(current)
  }

  #put(key: string, content: object, after?: number): Mutation {
    return putRecord(this.#deps, { network: this.#deps.network, key }, encodeJson(content), after)
  }

  #decode({ key, value, modRevision }: KeyValue): Known {
    try {
      const { at, content } = readRecord(this.#crypto, { network: this.#deps.network, key }, value)
      return { definition: decodeDefinition(content), modRevision, at }
    } catch (cause) {
      throw new StorageFormatError(`${key} is damaged, or of a later version`, { cause })
    }
  }
}
