import { nodeId, UsageError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/spores/component'
import * as z from 'zod'
import { PROJECTS_PREFIX } from './commands.ts'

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

/** The projects of the network, as full nodes have signed them. */
export class ProjectStore {
  readonly #records: SignedRecordStore<ProjectRecord>

  constructor(deps: SignedRecordStoreDeps) {
    this.#records = new SignedRecordStore(deps, { codec: jsonCodec(schema) })
  }

  /** Keeps {@link all} up to date, until it is disposed of. */
  follow(): AsyncDisposable {
    return this.#records.follow({ prefix: PROJECTS_PREFIX })
  }

  /** As far as this node has heard. */
  get all(): readonly ProjectRecord[] {
    return this.#records.values
  }

  /** As they are now, but for those that this version cannot read. */
  async list(options: AbortOptions): Promise<ProjectRecord[]> {
    return await this.#records.list(PROJECTS_PREFIX, options)
  }

  async find(name: string, options: AbortOptions): Promise<ProjectRecord | undefined> {
    return (await this.#records.read(PROJECTS_PREFIX + name, options))?.value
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
    const decide = (now?: ProjectRecord) => {
      const value = by(now)
      return { value, isUnchanged: JSON.stringify(value) === JSON.stringify(now) }
    }
    return (await this.#records.update(PROJECTS_PREFIX + name, decide, options)).value
  }
}

function refuseUnknown(name: string): never {
  throw new UsageError(`there is no project ${name}: mycelium ps lists those that there are`)
}
