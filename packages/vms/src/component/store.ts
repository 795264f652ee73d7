import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { Crypto, NetworkId, Signer } from '@mycelium/identity'
import type {
  AbortOptions,
  Clock,
  KeyValueState,
  Logger,
  Revision,
  UnixMs,
} from '@mycelium/interface'
import { Mirror, putRecord, readRecord } from '@mycelium/spores'
import { VMS_PREFIX } from '../constants.ts'
import {
  addressKeyOf,
  decodeDefinition,
  encodeDefinition,
  type VmDefinition,
} from './definition.ts'

/** Of why a VM stays: a line for people. */
const REFUSAL_CHARS_MAX = 512
/** Others change the same VM: each attempt sees what they did. */
const ATTEMPTS_MAX = 8

export interface VmStoreDeps {
  readonly clock: Clock
  readonly state: KeyValueState
  readonly crypto: Pick<Crypto, 'verify'>
  readonly signer: Signer
  readonly logger: Logger
}

interface Known {
  readonly definition: VmDefinition
  readonly revision: Revision
  readonly at: number
}

/** The VMs of the network, as authorities have written them down. */
export class VmStore implements AsyncDisposable {
  readonly #deps: VmStoreDeps
  readonly #network: NetworkId
  readonly #known = new Map<string, Known>()
  readonly #mirror: Mirror
  readonly #listeners = new Set<() => void>()
  /** Resolves when all that there are have been read. */
  readonly whole: Promise<void>
  isWhole = false

  constructor(deps: VmStoreDeps, { network }: { readonly network: NetworkId }) {
    this.#deps = deps
    this.#network = network
    this.#mirror = new Mirror(deps, {
      prefix: VMS_PREFIX,
      changed: (key, current) => {
        const name = key.slice(VMS_PREFIX.length)
        const known = current && this.#read(key, current.value, current.modRevision)
        if (known) this.#known.set(name, known)
        else this.#known.delete(name)
        for (const listener of this.#listeners) listener()
      },
    })
    this.whole = this.#mirror.whole.then(() => {
      this.isWhole = true
    })
  }

  get all(): readonly VmDefinition[] {
    return [...this.#known.values()]
      .map(({ definition }) => definition)
      .toSorted((one, other) => (one.name < other.name ? -1 : 1))
  }

  get(name: string): VmDefinition | undefined {
    return this.#known.get(name)?.definition
  }

  /** When it was last changed, by the clock of the authority that did it. */
  changedAt(name: string): UnixMs | undefined {
    return this.#known.get(name)?.at
  }

  /** Resolves when `find` finds something in a VM's definition; rejects when `signal` aborts. */
  async until<T>(
    name: string,
    find: (definition: VmDefinition | undefined) => T | undefined,
    signal: AbortSignal,
  ): Promise<T> {
    for (;;) {
      signal.throwIfAborted()
      const found = find(this.get(name))
      if (found !== undefined) return found
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#listeners.add(resolve)
      signal.addEventListener('abort', () => resolve(), { once: true })
      await promise
      this.#listeners.delete(resolve)
    }
  }

  /** As it is now, also where it was just written by another node. */
  async find(name: string, options: AbortOptions = {}): Promise<VmDefinition | undefined> {
    return (await this.#readNow(name, options))?.definition
  }

  /**
   * Takes its name and its address, or neither. Rejects with `ERR_NODE_CONFLICT` if one of them is
   * taken, and as `KeyValueState.transact`.
   */
  async create(definition: VmDefinition, options: AbortOptions = {}): Promise<void> {
    const { name } = definition
    const key = VMS_PREFIX + name
    const success = [this.#put(key, encodeDefinition(definition))]
    const addressKey = addressKeyOf(definition)
    if (addressKey !== undefined)
      success.push(this.#put(addressKey, new TextEncoder().encode(name)))
    const compare = success.map((put) => ({ key: put.key, modRevision: 0n }))
    const { succeeded } = await this.#deps.state.transact({ compare, success }, options)
    if (succeeded) return
    throw new ConflictError(
      (await this.find(name, options))
        ? `there is a VM ${name} already`
        : `another VM has the address ${definition.network?.address} since a moment ago`,
    )
  }

  /**
   * @param change - what it is to be, from what it is; nothing: it may stay
   * @returns what it is then
   */
  async change(
    name: string,
    change: (before: VmDefinition) => VmDefinition | undefined,
    options: AbortOptions = {},
  ): Promise<VmDefinition> {
    const key = VMS_PREFIX + name
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const before = await this.#findNow(name, options)
      const after = change(before.definition)
      if (after === undefined) return before.definition
      if (await this.#write(key, after, before, options)) return after
    }
    throw changing(name)
  }

  /** Whoever wants it moved learns why it stays. */
  async refuseMove(
    name: string,
    attempt: string,
    refusal: string,
    options: AbortOptions,
  ): Promise<void> {
    const change = (now: VmDefinition): VmDefinition | undefined =>
      now.move?.attempt === attempt && now.move.refusal === undefined
        ? { ...now, move: { ...now.move, refusal: refusal.slice(0, REFUSAL_CHARS_MAX) } }
        : undefined
    await this.change(name, change, options)
  }

  /**
   * With what it has taken.
   *
   * @param check - throws if it must not be deleted as it is now
   */
  async delete(
    name: string,
    check: (now: VmDefinition) => void,
    options: AbortOptions = {},
  ): Promise<void> {
    const key = VMS_PREFIX + name
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const now = await this.#findNow(name, options)
      check(now.definition)
      const keys = [key, addressKeyOf(now.definition)].filter((one) => one !== undefined)
      const success = keys.map((one) => ({ type: 'delete', range: { key: one } }) as const)
      const compare = [{ key, modRevision: now.revision }]
      const { succeeded } = await this.#deps.state.transact({ compare, success }, options)
      if (succeeded) return
    }
    throw changing(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }

  async #findNow(name: string, options: AbortOptions): Promise<Known> {
    const known = await this.#readNow(name, options)
    if (known === undefined) throw new UsageError(`there is no VM ${name}`)
    return known
  }

  async #readNow(name: string, options: AbortOptions): Promise<Known | undefined> {
    const key = VMS_PREFIX + name
    const current = await this.#deps.state.get(key, options)
    return current && this.#read(key, current.value, current.modRevision)
  }

  /** @returns false: somebody else has changed it since */
  async #write(
    key: string,
    definition: VmDefinition,
    { revision: modRevision, at: before }: Pick<Known, 'revision' | 'at'>,
    options: AbortOptions,
  ): Promise<boolean> {
    const { state } = this.#deps
    const success = [this.#put(key, encodeDefinition(definition), before)]
    const { succeeded } = await state.transact(
      { compare: [{ key, modRevision }], success },
      options,
    )
    return succeeded
  }

  #put(key: string, content: Uint8Array, after?: number): ReturnType<typeof putRecord> {
    return putRecord(this.#deps, { network: this.#network, key }, content, after)
  }

  #read(key: string, value: Uint8Array, revision: Revision): Known | undefined {
    const { crypto, logger } = this.#deps
    try {
      const { at, content } = readRecord(crypto, { network: this.#network, key }, value)
      const definition = decodeDefinition(content)
      if (definition && VMS_PREFIX + definition.name !== key) throw new Error('it has another name')
      if (definition) return { definition, revision, at }
      logger.log('warn', 'a VM is defined in a way that this version does not know', { key })
    } catch (error) {
      logger.log('warn', 'a VM is not defined properly', { key, error: String(error) })
    }
    return undefined
  }
}

function changing(name: string): NotReadyError {
  return new NotReadyError(`others change the VM ${name} all the time`, { fix: 'try again' })
}
