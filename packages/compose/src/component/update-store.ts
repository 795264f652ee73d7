import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import * as z from 'zod'
import type { ProjectRecord, ProjectStore } from './store.ts'
import { type ProjectUpdates, schedule } from './schemas/updates.ts'

const KEY = 'placement/updates/network'

const schema = z.looseObject({
  /** It applies to each project that has none of its own. */
  schedule: schedule.optional(),
  /** When Debian's lists were last asked for, and why that has failed, if it has. */
  systemCheck: z.object({ at: z.number(), failure: z.string().optional() }).optional(),
  /** The `packages` of the newest system, and when that was found. */
  newestSystem: z.object({ packages: z.string(), at: z.number() }).optional(),
  /** A `SecurityWatch`. */
  security: z
    .object({
      ...{ since: z.number(), at: z.number(), changedAt: z.number().optional() },
      files: z.array(z.string()).readonly(),
    })
    .optional(),
  hubRequests: z
    .array(z.object({ at: z.number(), count: z.int(), payer: z.string().optional() }))
    .optional(),
})

export type NetworkUpdates = z.output<typeof schema>

/** Stores what the updates of all projects share, in one record. */
export class UpdateStore extends NamedStore<NetworkUpdates> {
  constructor(deps: SignedRecordStoreDeps) {
    super(deps, KEY, schema)
  }

  /** The locally cached record, which may be stale. */
  get cached(): NetworkUpdates {
    return this.all[0] ?? {}
  }

  async read(options: AbortOptions): Promise<NetworkUpdates> {
    return (await this.find('', options)) ?? {}
  }

  async change(
    change: (now: NetworkUpdates) => NetworkUpdates,
    options: AbortOptions,
  ): Promise<NetworkUpdates> {
    return await this.replace('', (now = {}) => ({ ...now, ...change(now) }), options)
  }
}

/** Changes some fields of what a project's record stores about updates. */
export async function changeUpdates(
  records: ProjectStore,
  record: ProjectRecord,
  change: (now: ProjectUpdates) => ProjectUpdates,
  options: AbortOptions,
): Promise<ProjectRecord> {
  const changed = ({ updates = {} }: ProjectRecord) => ({
    updates: { ...updates, ...change(updates) },
  })
  return await records.change(record, changed, options)
}
