import { ConflictError, type Directory, UsageError } from '@mycelium/component'
import {
  type NamespaceRecord,
  NAMESPACES_PREFIX,
  namespaceStore,
  type RecordCodec,
  type RecordGuard,
  type RecordUpdate,
  refuseUnknownNamespace,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions, UnixMs } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import type { Mirror } from '@mycelium/interface/mirror'
import { withTimeout } from '@mycelium/interface/system'
import { checkGatewayRoom } from '@mycelium/lan'
import { hostOf, usedBy, type UsedByVms, VMS_PREFIX } from '@mycelium/lan/core'
import { SporesRecordError } from '@mycelium/spores'
import { ADMISSION_GUARD_KEY } from '../constants.ts'
import {
  addressKeysOf,
  decodeDefinition,
  encodeDefinition,
  REFUSAL_CHARS_MAX,
  type VmDefinition,
} from './definition.ts'
import { type CountedVm, excessOf, isGrowth } from '../core/quota.ts'

/** How often a write or an address is tried. In each round, one of the concurrent VMs succeeds. */
const ATTEMPTS_MAX = 64
/** How long a deletion waits for this node's cache to show it. */
const CACHE_LAG_MS_MAX = 5_000

type Elsewhere = (taken: readonly string[]) => Promise<VmDefinition>

interface WriteOptions extends AbortOptions {
  /**
   * Checks the new or changed VM against all VMs, and returns it with the hosts that have room. It
   * runs again if another VM is admitted before that is stored.
   */
  readonly admit?: (vm: VmDefinition, all: readonly VmDefinition[]) => Promise<VmDefinition>
}

const codec: RecordCodec<VmDefinition> = {
  encode: encodeDefinition,
  decode: (content, key) => {
    const definition = decodeDefinition(content)
    if (definition && VMS_PREFIX + definition.name !== key)
      throw new SporesRecordError(key, 'it defines a VM of another name')
    return definition
  },
}

/** The VM definitions in the shared state, which authorities sign. */
export class VmStore implements AsyncDisposable {
  readonly #records: SignedRecordStore<VmDefinition>
  readonly #mirror: Mirror
  readonly #namespaces: SignedRecordStore<NamespaceRecord>
  readonly #clock: SignedRecordStoreDeps['clock']
  readonly #state: SignedRecordStoreDeps['state']
  /** It starts with the first question about a namespace, since most networks have none. */
  #namespacesMirror: Mirror | undefined
  readonly #directory: Directory | undefined
  #all: readonly VmDefinition[] | undefined
  #used: UsedByVms | undefined
  readonly #changed: () => void
  readonly #listeners = new Set<() => void>()
  /** Resolves when all existing definitions have been read. */
  readonly whole: Promise<void>
  isWhole = false

  /** @param changed - is called after each change of the cached definitions and namespaces */
  constructor(
    deps: SignedRecordStoreDeps & { readonly directory?: Directory },
    changed: () => void = () => {},
  ) {
    this.#changed = changed
    this.#listeners.add(changed)
    this.#records = new SignedRecordStore(deps, {
      codec,
      attemptsMax: ATTEMPTS_MAX,
      onUnreadable: (error) =>
        deps.logger.log('warn', 'an unreadable VM is treated as absent', { error: String(error) }),
    })
    this.#clock = deps.clock
    this.#state = deps.state
    this.#directory = deps.directory
    this.#namespaces = namespaceStore(deps)
    this.#mirror = this.#records.follow({ prefix: VMS_PREFIX }, () => {
      this.#all = this.#used = undefined
      for (const listener of this.#listeners) listener()
    })
    this.whole = this.#mirror.whole.then(() => {
      this.isWhole = true
      changed()
    })
  }

  get all(): readonly VmDefinition[] {
    this.#all ??= this.#records.values.toSorted((one, other) => (one.name < other.name ? -1 : 1))
    return this.#all
  }

  /** The addresses and gateways of {@link all}. */
  get used(): UsedByVms {
    return (this.#used ??= usedBy(this.all))
  }

  get(name: string): VmDefinition | undefined {
    return this.#records.cached.get(VMS_PREFIX + name)?.value
  }

  /**
   * Returns when the definition was last changed, by the clock of the authority that changed it.
   */
  changedAt(name: string): UnixMs | undefined {
    return this.#records.cached.get(VMS_PREFIX + name)?.at
  }

  /**
   * Resolves with the first defined result of `find` for the VM's definition. Rejects when `signal`
   * aborts.
   */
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

  /**
   * Reads the current definition, bypassing the cache, so that it sees another node's latest write.
   */
  async find(name: string, options: AbortOptions = {}): Promise<VmDefinition | undefined> {
    return (await this.#records.read(VMS_PREFIX + name, options))?.value
  }

  /** Reads all current definitions, bypassing the cache. */
  async list(options: AbortOptions): Promise<VmDefinition[]> {
    return await this.#records.list(VMS_PREFIX, options)
  }

  /**
   * Creates the VM and reserves its address atomically. Rejects with `ERR_NODE_CONFLICT` if the
   * name or address is taken or a limit is reached, and otherwise like `KeyValueState.transact`.
   *
   * @param elsewhere - returns the VM with another address, given those that were found taken
   * @returns the definition that was stored
   */
  async create(
    definition: VmDefinition,
    { elsewhere, ...options }: WriteOptions & { readonly elsewhere?: Elsewhere } = {},
  ): Promise<VmDefinition> {
    const taken: string[] = []
    for (let next = definition; ; next = await elsewhere(taken)) {
      const created = await this.#tryCreate(next, options)
      if (created) return created
      const { name, network: { address = '' } = {} } = next
      if (await this.find(name, options)) throw new ConflictError(`there is a VM ${name} already`)
      if (elsewhere === undefined || taken.push(hostOf(address)) === ATTEMPTS_MAX)
        throw new ConflictError(`another VM has just taken the address ${address}`)
    }
  }

  async #tryCreate(
    definition: VmDefinition,
    { admit, ...options }: WriteOptions,
  ): Promise<VmDefinition | undefined> {
    const { name } = definition
    const alongside = this.#reservations(name, addressKeysOf(definition))
    const key = VMS_PREFIX + name
    const free = [key, ...alongside.map((put) => put.key)].map((key) => ({ key, modRevision: 0n }))
    const decide = async (): Promise<RecordUpdate<VmDefinition | undefined>> => {
      const stored = await Promise.all(
        free.map((one) => this.#state.get(one.key, signalOnly(options))),
      )
      if (stored.some(Boolean)) return { value: undefined, isUnchanged: true }
      const room = await this.#admissionGuard(options)
      const value = admit ? await admit(definition, await this.list(options)) : definition
      const quota = await this.checkQuota({ after: value }, options)
      await this.checkGatewayRoom(value, options)
      return {
        value,
        alongside: [...alongside, ...quota.alongside, ...room.alongside],
        conditions: [...free, ...quota.conditions, ...room.conditions],
      }
    }
    return (await this.#records.update(key, decide, options)).value
  }

  #reservations(name: string, keys: readonly string[]) {
    return keys.map((key) => this.#records.signedPut(key, Buffer.from(name)))
  }

  /**
   * Checks a new or changed VM against the quota of its namespace. Rejects with `ERR_NODE_CONFLICT`
   * if it does not fit.
   *
   * @returns what its transaction must include, so that it fails if the namespace has grown since
   */
  async checkQuota(
    change: {
      readonly before?: CountedVm
      readonly after: CountedVm & Pick<VmDefinition, 'name' | 'namespace'>
    },
    options: AbortOptions,
  ): Promise<RecordGuard> {
    const { name, namespace } = change.after
    const own = { before: change.before ? [change.before] : [], after: [change.after] }
    // A new VM needs its namespace even if it uses nothing of the quota.
    if (namespace === undefined || (change.before && !isGrowth(own)))
      return { alongside: [], conditions: [] }
    // The guard is read before the VMs, so it also covers a growth between the two reads.
    const { value, ...guard } =
      (await this.#namespaces.guard(NAMESPACES_PREFIX + namespace, options)) ??
      refuseUnknownNamespace(namespace)
    const others = (await this.list(options)).filter(
      (vm) => vm.namespace === namespace && vm.name !== name,
    )
    const excess = excessOf(value.quota, {
      before: [...others, ...own.before],
      after: [...others, ...own.after],
    })
    if (excess === undefined) return guard
    throw new ConflictError(
      `with ${name} and its standbys, the namespace ${namespace} would have ${excess}`,
      { remedy: 'use less, or ask for a larger quota' },
    )
  }

  /** Rejects with `ERR_NODE_CONFLICT` unless the gateways of a new VM can serve one more. */
  async checkGatewayRoom(
    vm: Pick<VmDefinition, 'gateways' | 'network'>,
    options: AbortOptions,
  ): Promise<void> {
    if (vm.gateways.length > 0) checkGatewayRoom(vm, await this.list(options), this.#directory)
  }

  /** It must be read before the VMs that a check counts. */
  async #admissionGuard(options: AbortOptions): Promise<RecordGuard> {
    const { modRevision = 0n } =
      (await this.#state.get(ADMISSION_GUARD_KEY, signalOnly(options))) ?? {}
    return {
      alongside: [this.#records.signedPut(ADMISSION_GUARD_KEY, new Uint8Array())],
      conditions: [{ key: ADMISSION_GUARD_KEY, modRevision }],
    }
  }

  /** Returns whether a namespace's guests may reach the LAN. It is false until that is known. */
  reachesLan(namespace: string): boolean {
    this.#namespacesMirror ??= this.#namespaces.follow({ prefix: NAMESPACES_PREFIX }, this.#changed)
    return this.#namespaces.cached.get(NAMESPACES_PREFIX + namespace)?.value.reachesLan === true
  }

  /**
   * Updates a definition.
   * @param change - returns the new definition, or undefined to keep the current one
   * @returns the resulting definition
   */
  async change(
    name: string,
    change: (before: VmDefinition) => VmDefinition | undefined,
    { admit, ...options }: WriteOptions = {},
  ): Promise<VmDefinition> {
    const decide = async (before: VmDefinition = refuseUnknown(name)) => {
      const wanted = change(before)
      if (wanted === undefined) return { value: before, isUnchanged: true }
      const guards = admit ? [await this.#admissionGuard(options)] : []
      const after = admit ? await admit(wanted, await this.list(options)) : wanted
      guards.push(await this.checkQuota({ before, after }, options))
      const alongside = guards.flatMap((guard) => guard.alongside)
      const conditions = guards.flatMap((guard) => guard.conditions)
      const [had, has] = [addressKeysOf(before), addressKeysOf(after)]
      const added = this.#reservations(
        name,
        has.filter((key) => !had.includes(key)),
      )
      const removed = deletionsOf(had.filter((key) => !has.includes(key)))
      return { value: after, alongside: [...alongside, ...added, ...removed], conditions }
    }
    return (await this.#records.update(VMS_PREFIX + name, decide, options)).value
  }

  /** Records why a migration failed, for the node that requested it. */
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
   * Deletes the VM and frees its address. It waits for the cache, so that the next list lacks it.
   *
   * @param check - throws if the current definition must not be deleted
   */
  async delete(
    name: string,
    check: (now: VmDefinition) => void,
    options: AbortOptions = {},
  ): Promise<void> {
    let deletedId: string | undefined
    const decide = (now: VmDefinition = refuseUnknown(name)) => {
      check(now)
      deletedId = now.id
      return { value: undefined, alongside: deletionsOf(addressKeysOf(now)) }
    }
    await this.#records.update(VMS_PREFIX + name, decide, options)
    await withTimeout({ ...options, clock: this.#clock, ms: CACHE_LAG_MS_MAX }, (signal) =>
      this.until(name, (now) => now?.id !== deletedId || undefined, signal),
    ).catch(() => {}) // The VM is deleted even if the cache stays behind.
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
    await this.#namespacesMirror?.stop()
  }
}

/** Reads a VM's current definition. Rejects with `ERR_NODE_USAGE` if there is no such VM. */
export async function definitionOf(
  { definitions }: { readonly definitions: Pick<VmStore, 'find'> },
  name: string,
): Promise<VmDefinition> {
  return (await definitions.find(name)) ?? refuseUnknown(name)
}

function deletionsOf(keys: readonly string[]) {
  return keys.map((key) => ({ type: 'delete', range: { key } }) as const)
}

function refuseUnknown(name: string): never {
  throw new UsageError(`there is no VM ${name}`)
}
