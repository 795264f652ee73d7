/**
 * The names and labels of nodes in the shared state. A node has two signed records, which change in
 * one transaction: one under its id, and one under its name, which makes that unique. Both are
 * below `config/`, so only authorities write them.
 */
import { ConflictError, nodeId, nodeLabels, nodeName, NotReadyError } from '@mycelium/component'
import type { NodeLabels, NodeNames } from '@mycelium/component/core'
import {
  jsonCodec,
  openRecord,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import { createCrypto } from '@mycelium/identity'
import type { AbortOptions, KeyValue, Mutation } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import type { Mirror } from '@mycelium/interface/mirror'
import * as z from 'zod'
import { MACHINES_PREFIX } from '../../constants.ts'
import { freeName } from '../../core/discovery/node-name-choice.ts'

const BY_ID = `${MACHINES_PREFIX}by-id/`
const BY_NAME = `${MACHINES_PREFIX}by-name/`
/** The names that nodes had when they were revoked or left, by id. */
const FORMER = `${MACHINES_PREFIX}former/`
/** How often a change is tried while other nodes get in its way. */
const ATTEMPTS_MAX = 32

const machine = z.looseObject({ node: nodeId, name: nodeName, labels: nodeLabels.optional() })
export type Machine = z.output<typeof machine>
const CODEC = jsonCodec(machine)

/** A key as it was read. A transaction can require that it has not changed since. */
interface Read {
  readonly key: string
  readonly modRevision: bigint
  readonly value: Machine | undefined
}

export interface NameStoreDeps extends SignedRecordStoreDeps {
  readonly isRevoked: (node: string) => boolean
}

/** Reads and changes the names. Methods also reject as those of `KeyValueState` do. */
export class NameStore {
  readonly #deps: NameStoreDeps
  readonly #records: SignedRecordStore<Machine>
  readonly #former: SignedRecordStore<Machine>
  readonly #crypto = createCrypto()

  constructor(deps: NameStoreDeps) {
    this.#deps = deps
    this.#records = new SignedRecordStore(deps, { codec: CODEC })
    this.#former = new SignedRecordStore(deps, { codec: CODEC })
  }

  /** The names that {@link follow} has seen, including those of revoked nodes. */
  get followed(): NodeNames {
    return new Map(this.#records.values.map(({ node, name }) => [node, name]))
  }

  /** Their labels, in the same way. */
  get followedLabels(): NodeLabels {
    return new Map(
      this.#records.values.flatMap(({ node, labels }) => (labels ? [[node, labels]] : [])),
    )
  }

  follow(changed: () => void): Mirror {
    return this.#records.follow({ prefix: BY_ID }, changed)
  }

  /** The last names that {@link followFormer} has seen. */
  get followedFormer(): NodeNames {
    return new Map(this.#former.values.map(({ node, name }) => [node, name]))
  }

  followFormer(): Mirror {
    return this.#former.follow({ prefix: FORMER })
  }

  /** Gives a node the name that it wants, with a number if that is taken, unless it has a name. */
  async claim(node: string, wanted: string, options: AbortOptions): Promise<void> {
    const taken = new Set<string>()
    await this.#attempt(async () => {
      const own = await this.#read(BY_ID + node, options)
      if (own.value) return true
      for (const [one, name] of this.followed) if (!this.#deps.isRevoked(one)) taken.add(name)
      const name = freeName(wanted, taken)
      const holder = await this.#holderOf(name, options)
      if (holder.value === undefined) return await this.#put({ node, name }, own, holder, options)
      taken.add(name)
      return false
    })
  }

  /**
   * Changes a node's name or labels, and returns the former record. Rejects with
   * `ERR_NODE_CONFLICT` if another node has the name.
   */
  async change(
    node: string,
    change: (before: Machine | undefined) => Machine,
    options: AbortOptions,
  ): Promise<Machine | undefined> {
    let former: Machine | undefined
    await this.#attempt(async () => {
      const own = await this.#read(BY_ID + node, options)
      former = own.value
      const value = change(former)
      if (JSON.stringify(value) === JSON.stringify(former)) return true
      const holder = await this.#holderOf(value.name, options)
      if (holder.value && holder.value.node !== node)
        throw new ConflictError(`another node is already named ${value.name}`)
      return await this.#put(value, own, holder, options)
    })
    return former
  }

  /** Returns the name of a node, or the one that it had when it was released. */
  async lastNameOf(node: string, options: AbortOptions): Promise<string | undefined> {
    const { value } = await this.#read(BY_ID + node, options)
    return (value ?? (await this.#read(FORMER + node, options)).value)?.name
  }

  /** Frees a node's name, and keeps it only for {@link lastNameOf}. */
  async release(node: string, options: AbortOptions): Promise<void> {
    await this.#attempt(async () => {
      const own = await this.#read(BY_ID + node, options)
      if (own.value === undefined) return true
      const { name } = own.value
      const kept = this.#records.signedPut(FORMER + node, CODEC.encode({ node, name }))
      const freed = [own.key, BY_NAME + name].map(deletion)
      return await this.#transact([own], [...freed, kept], options)
    })
  }

  /** Reads the record under a name. If a revoked node has the name, it is released first. */
  async #holderOf(name: string, options: AbortOptions): Promise<Read> {
    const holder = await this.#read(BY_NAME + name, options)
    if (holder.value === undefined || !this.#deps.isRevoked(holder.value.node)) return holder
    await this.release(holder.value.node, options)
    return await this.#read(holder.key, options)
  }

  async #put(value: Machine, own: Read, holder: Read, options: AbortOptions): Promise<boolean> {
    const content = CODEC.encode(value)
    const puts = [own, holder].map(({ key }) => this.#records.signedPut(key, content))
    const isRenamed = own.value !== undefined && own.value.name !== value.name
    const freed = isRenamed ? [deletion(BY_NAME + own.value.name)] : []
    return await this.#transact([own, holder], [...puts, ...freed], options)
  }

  async #transact(
    unchanged: readonly Read[],
    success: readonly Mutation[],
    options: AbortOptions,
  ): Promise<boolean> {
    const compare = unchanged.map(({ key, modRevision }) => ({ key, modRevision }))
    return (await this.#deps.state.transact({ compare, success }, signalOnly(options))).succeeded
  }

  async #read(key: string, options: AbortOptions): Promise<Read> {
    const { state, network } = this.#deps
    const open = (stored: KeyValue): Machine =>
      openRecord(CODEC, { crypto: this.#crypto, network }, stored).value
    const stored = await state.get(key, signalOnly(options))
    return { key, modRevision: stored?.modRevision ?? 0n, value: stored && open(stored) }
  }

  async #attempt(change: () => Promise<boolean>): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) if (await change()) return
    throw new NotReadyError('other nodes keep changing the names', { fix: 'try again' })
  }
}

function deletion(key: string): Mutation {
  return { type: 'delete', range: { key } }
}
