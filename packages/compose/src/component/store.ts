import { type ActorOptions, ForbiddenError, nodeId, UsageError } from '@mycelium/component'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { PROCESS_TABLE_PREFIX } from '@mycelium/processes/component'
import * as z from 'zod'
import { DEFAULT_NAMESPACE } from '@mycelium/component/core'
import { PROJECTS_PREFIX } from './commands.ts'
import { following, gitOrigin } from './schemas/git.ts'
import { storedSite } from './schemas/https.ts'
import { NAMESPACED_PROJECTS } from './namespaced.ts'
import { guardedChange, projectUpdates } from './schemas/updates.ts'

const undoPointSchema = z.looseObject({
  /** The name of the snapshot from before it. */
  snapshot: z.string().optional(),
  /** These are of the engine's fingerprint from before it. */
  containers: z.string().optional(),
  revertTarget: z.string().optional(),
  /** The `Deployment` that it replaces. */
  deployment: z.unknown().optional(),
  /** True if that one has failed, so that a revert keeps its target. */
  replacesFailure: z.boolean().optional(),
})

/** What was true before a deploy or an update that has neither been applied nor undone. */
export type UndoPoint = z.output<typeof undoPointSchema>

const entrySchema = z.looseObject({
  /** A random id, which the order on the project's disk and the event in the history share. */
  id: z.string(),
  /** `publish` is the rest of a restore or a rollback, once the disk is in place. */
  kind: z.enum(['deploy', 'update', 'rollback', 'revert', 'publish']),
  /** How far a deploy or an update has got. Before `ordered`, it has changed no service. */
  step: z.enum(['ordered', 'applied']).optional(),
  /** For `deploy`: true if it came as text. Its event then has a type of its own. */
  isText: z.boolean().optional(),
  /** For `deploy`: its commit, if it comes from a repository. */
  commit: z.string().optional(),
  /** The digest of what its order publishes. */
  seal: z.string().optional(),
  /** The complete `Deployment` that the project had before a `deploy`, if it had one. */
  former: z.unknown().optional(),
  /** True if it was applied in place of an earlier version. */
  hasReplaced: z.boolean().optional(),
  /** The `Details` to which it leads, unless it is a deploy or an update. */
  details: z.unknown().optional(),
  /** For `rollback`: its snapshot, and the id of the one that the last rollback has taken. */
  to: z.object({ name: z.string(), time: z.number() }).optional(),
  lastUndo: z.string().optional(),
  /** It is true if `failure_action` asks for a `rollback`, which no person would then repeat. */
  isFailureAction: z.boolean().optional(),
  /** For `revert`: these are of the engine's fingerprint from before it. */
  revertTarget: z.string().optional(),
  isToNewer: z.boolean().optional(),
  /** For `publish`: true after a restore, which leaves no route to compare the site with. */
  isRestored: z.boolean().optional(),
  /** It grows with each command that waits for the lock. A node that finishes it then yields. */
  waiterCount: z.int().optional(),
})

/** A change that a command has begun. If nobody holds the project's lock, it was interrupted. */
export type JournalEntry = z.output<typeof entrySchema>

const endingSchema = z.object({
  type: z.string(),
  message: z.string(),
  isTrouble: z.boolean().optional(),
  occurrence: z.string(),
  /** In ms since 1970. */
  at: z.number(),
})

/** A `Candidate`. */
const candidateSchema = z.object({
  service: z.string(),
  port: z.int(),
  target: z.int(),
  isHttp: z.boolean().optional(),
  timeoutCount: z.int().optional(),
})

/** The schema is loose, so that an update preserves the fields of later versions. */
const schema = z.looseObject({
  /** Version 2 has a `namespace`. An earlier release would find no guest for such a project. */
  version: z.literal([1, 2]),
  name: z.string(),
  /** A random id that distinguishes projects of the same name. */
  id: z.string(),
  /** It is absent for `default`, and never changes. */
  namespace: z.string().optional(),
  /** In stage `new`, no deploy has reached the engine, so the project has no data. */
  stage: z.enum(['new', 'deploying', 'deployed', 'removing']),
  /** The certificate of the project's CA, as PEM. */
  authority: z.string(),
  /** The CA's private key, encrypted for each full node, in base64. */
  keys: z.record(nodeId, z.string()),
  /** The SHA-256 fingerprint of the engine's certificate, in hexadecimal. */
  engine: z.string().optional(),
  isShared: z.boolean().optional(),
  /** True if the project has LAN ports, but the LAN had no address range at its last deploy. */
  lacksAddress: z.boolean().optional(),
  /** A digest of its services, volumes and ports, by which a renamed copy is recognized. */
  shape: z.string().optional(),
  https: storedSite.optional(),
  /** The names of the shares that it uses. */
  shares: z.array(z.string()).optional(),
  /** The share that stands for each host path of its Compose file. */
  sharePaths: z.record(z.string(), z.string()).optional(),
  /** The devices that its last deploy was given. A rollback or a restore gives none. */
  serialDevices: z.array(z.object({ path: z.string(), node: z.string() })).optional(),
  git: gitOrigin.optional(),
  following: following.optional(),
  /** The `Deployment` that the last deploy or update has replaced, for `rollback --keep-data`. */
  previous: z.unknown().optional(),
  pending: undoPointSchema.optional(),
  /** The journal. `deploy/states.ts` has the states of its entry. */
  underway: entrySchema.optional().catch(undefined),
  /** A scheduled update. It may have a change in `underway` as its present step. */
  guarded: guardedChange.optional().catch(undefined),
  updates: projectUpdates.optional().catch(undefined),
  /** The event of the last change, which other nodes repeat in case its reporter dies. */
  ending: endingSchema.optional().catch(undefined),
  /** True if the last deploy or update has failed, and a revert would undo it. */
  hasFailedChange: z.boolean().optional(),
  /** The private networks that its disk expects, and that a rollback or restore could not join. */
  lostNetworks: z.array(z.string()).optional(),
  /** True until a clone or a restore has written all of its disk. */
  isFilling: z.boolean().optional(),
  /** The id of that content, if its writing can be resumed. */
  fillId: z.string().optional(),
  /** The `Answered` of its published ports, by which probes know which of them must answer. */
  answered: z.record(z.string(), z.array(z.string()).readonly()).optional(),
  /** The published ports that have never answered, and that probes no longer wait for. */
  unused: z.array(z.string()).readonly().optional(),
  /** The published ports and ranges at which nothing need listen, as its labels say. */
  optionalPorts: z.array(z.string()).optional(),
  /** The published ports that may speak HTTP, with what they have answered. */
  httpCandidates: z.array(candidateSchema).optional().catch(undefined),
})

/** A project's record in the shared state. Its VM has its settings, and its guest all the rest. */
export type ProjectRecord = z.output<typeof schema>

/** Stores the network's project records, signed by full nodes. */
export class ProjectStore extends NamedStore<ProjectRecord> {
  readonly #state: SignedRecordStoreDeps['state']

  constructor(deps: SignedRecordStoreDeps) {
    super(deps, PROJECTS_PREFIX, schema, NAMESPACED_PROJECTS.guarded(deps))
    this.#state = deps.state
  }

  /**
   * Reads a record, if it exists. While a command waits for its lock, a project of another
   * namespace may take the name. It then rejects with `ERR_NODE_FORBIDDEN`.
   */
  override async find(name: string, options: ActorOptions): Promise<ProjectRecord | undefined> {
    const record = await super.find(name, options)
    const admitted = options.actor?.namespace
    if (!record || !admitted || admitted === (record.namespace ?? DEFAULT_NAMESPACE)) return record
    throw new ForbiddenError(`${name} is not in the namespace ${admitted}`)
  }

  /** Reads a record. Rejects with `ERR_NODE_USAGE` if it does not exist. */
  async get(name: string, options: AbortOptions): Promise<ProjectRecord> {
    const record = await this.find(name, options)
    if (record) return record
    if (!(await this.#state.get(PROCESS_TABLE_PREFIX + name, signalOnly(options))))
      refuseUnknown(name)
    throw new UsageError(`${name} is a process, not a project`, {
      remedy: 'see mycelium process --help',
    })
  }

  /** Stores a record unless its name is taken, and returns the stored one. */
  async create(record: ProjectRecord, options: AbortOptions): Promise<ProjectRecord> {
    return await this.replace(record.name, (now) => now ?? record, options)
  }

  async change(
    { name, id }: ProjectRecord,
    change: (now: ProjectRecord) => Partial<ProjectRecord>,
    options: AbortOptions,
  ): Promise<ProjectRecord> {
    const changed = (now?: ProjectRecord): ProjectRecord =>
      now?.id === id ? { ...now, ...change(now) } : refuseUnknown(name)
    return await this.replace(name, changed, options)
  }

  async delete({ name, id }: ProjectRecord, options: AbortOptions): Promise<void> {
    await this.replace(name, (now) => (now?.id === id ? undefined : now), options)
  }
}

function refuseUnknown(name: string): never {
  throw new UsageError(`there is no project ${name}: mycelium ps lists all projects`)
}
