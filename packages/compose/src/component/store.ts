import { type NodeContext, nodeId, NotReadyError, UsageError } from '@mycelium/component'
import { createCrypto } from '@mycelium/identity'
import type { AbortOptions, KeyValue, Mutation } from '@mycelium/interface'
import { Mirror, putRecord, readPrefix, readRecord } from '@mycelium/spores'
import type { PrimaryState } from '@mycelium/spores/component'
import * as z from 'zod'
import { PROJECTS_PREFIX } from './commands.ts'

/** Others change the same record: each attempt sees what they did. */
const ATTEMPTS_MAX = 8

/** Loose: what a later version adds outlives a change by this one. */
const schema = z.looseObject({
  version: z.literal(1),
  name: z.string(),
  /** No later project of this name has the same. */
  id: z.string(),
  /** `new`: no deploy has come as far as its engine, so it has no data. */
  stage: z.enum(['new', 'deploying', 'deployed', 'removing']),
  /** The certificate of its guest's CA, as PEM. */
  authority: z.string(),
  /** The key of that CA, sealed for each full node, in base64. */
  keys: z.record(nodeId, z.string()),
  /** SHA-256 of its engine's certificate, in hexadecimal. */
  engine: z.string().optional(),
  isShared: z.boolean().optional(),
  /** It has ports for the house, which had no addresses at its last deploy. */
  lacksAddress: z.boolean().optional(),
})

/** What all nodes know of a project. Its VM has its settings, its guest all else. */
export type ProjectRecord = z.output<typeof schema>

type Deps = Pick<NodeContext & PrimaryState, 'clock' | 'logger' | 'signer' | 'state' | 'network'>

/** The projects of the network, as full nodes have signed them. */
export class ProjectStore {
  readonly #deps: Deps
  readonly #crypto = createCrypto()
  readonly #known = new Map<string, ProjectRecord>()

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /** Keeps {@link all} up to date, until it is disposed of. */
  follow(): AsyncDisposable {
    const changed = (key: string, current: KeyValue | undefined): void => {
      this.#known.delete(key)
      try {
        if (current) this.#known.set(key, this.#open(current).record)
      } catch (error) {
        this.#deps.logger.log('warn', 'a project is left alone', { error: String(error) })
      }
    }
    return new Mirror(this.#deps, { prefix: PROJECTS_PREFIX, changed })
  }

  /** As far as this node has heard. */
  get all(): readonly ProjectRecord[] {
    return [...this.#known.values()]
  }

  /** As they are now, but for those that this version cannot read. */
  async list(options: AbortOptions): Promise<ProjectRecord[]> {
    const items = await readPrefix(this.#deps.state, PROJECTS_PREFIX, options)
    return items.flatMap((item) => {
      try {
        return this.#open(item).record
      } catch {
        return [] // the log has it from the mirror
      }
    })
  }

  async find(name: string, options: AbortOptions): Promise<ProjectRecord | undefined> {
    const stored = await this.#deps.state.get(PROJECTS_PREFIX + name, options)
    return stored && this.#open(stored).record
  }

  /** Rejects `ERR_NODE_USAGE` if there is none. */
  async get(name: string, options: AbortOptions): Promise<ProjectRecord> {
    return (await this.find(name, options)) ?? refuseUnknown(name)
  }

  /** @returns the one that is there then */
  async create(record: ProjectRecord, options: AbortOptions): Promise<ProjectRecord> {
    return await this.#replace(record.name, (now) => now ?? record, options)
  }

  async change(
    { name, id }: ProjectRecord,
    change: (now: ProjectRecord) => Partial<ProjectRecord>,
    options: AbortOptions,
  ): Promise<ProjectRecord> {
    const changed = (now?: ProjectRecord): ProjectRecord =>
      now?.id === id ? { ...now, ...change(now) } : refuseUnknown(name)
    return await this.#replace(name, changed, options)
  }

  async delete({ name, id }: ProjectRecord, options: AbortOptions): Promise<void> {
    await this.#replace(name, (now) => (now?.id === id ? undefined : now), options)
  }

  async #replace<After extends ProjectRecord | undefined>(
    name: string,
    by: (now?: ProjectRecord) => After,
    options: AbortOptions,
  ): Promise<After> {
    const { state, network } = this.#deps
    const key = PROJECTS_PREFIX + name
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const stored = await state.get(key, options)
      const before = stored && this.#open(stored)
      const after = by(before?.record)
      const text = JSON.stringify(after)
      if (text === JSON.stringify(before?.record)) return after
      const mutation: Mutation = after
        ? putRecord(this.#deps, { network, key }, Buffer.from(text), before?.at)
        : { type: 'delete', range: { key } }
      const compare = [{ key, modRevision: stored?.modRevision ?? 0n }]
      if ((await state.transact({ compare, success: [mutation] }, options)).succeeded) return after
    }
    throw new NotReadyError(`others change the project ${name} all the time`, { fix: 'try again' })
  }

  #open({ key, value }: KeyValue): { readonly record: ProjectRecord; readonly at: number } {
    try {
      const { at, content } = readRecord(this.#crypto, { network: this.#deps.network, key }, value)
      return { record: schema.parse(JSON.parse(Buffer.from(content).toString())), at }
    } catch (cause) {
      throw new NotReadyError(`${key} is of a later version`, { fix: 'update this node', cause })
    }
  }
}

function refuseUnknown(name: string): never {
  throw new UsageError(`there is no project ${name}: mycelium ps lists those that there are`)
}
