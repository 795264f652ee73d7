/** The records about backups in the shared state. Their schemas are loose, for later versions. */
import { nodeId, NotReadyError } from '@mycelium/component'
import { NamedStore, type SignedRecordStoreDeps } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import * as z from 'zod'
import { settings, storeUsage } from './commands.ts'
import { BACKUPS_PREFIX, IDENTITIES_PREFIX, NO_TARGET_FIX } from './constants.ts'

const TARGET = 'current'

/** Something that `recover` has not brought back yet. */
export const pending = z.object({
  key: z.string(),
  /** The id of its backup, unless it has no disk. */
  id: z.string().optional(),
  /** True if whatever has its name was created by this recovery. */
  isBegun: z.boolean().optional(),
  problem: z.string().optional(),
  retryAt: z.int().optional(),
  /** When a project was whole. It has been starting since then. */
  restoredAt: z.int().optional(),
})

export type Pending = z.output<typeof pending>

const target = z.looseObject({
  version: z.literal(1),
  url: z.string(),
  /** A random id that changes with the repository. */
  revision: z.string(),
  /** The passphrase and the login as JSON, sealed for each full node, in base64. */
  keys: z.record(nodeId, z.string()),
  ...settings.unwrap().shape,
  since: z.int(),
  /** The full node that runs the backups, unless it fails to. */
  node: nodeId,
  isPaused: z.boolean(),
  /** True if each identity in the repository has its record. Earlier releases made none. */
  areIdentitiesNoted: z.boolean().optional(),
  /** The last backups of things whose name another has taken. Retention leaves them alone. */
  keptIds: z.array(z.string()).optional(),
  /**
   * Set from `recover` until backups are resumed. `networkId` is the id of the backup of the
   * network's state from which it began.
   */
  recovery: z.object({ networkId: z.string(), pending: z.array(pending) }).optional(),
  /** The policies of the lost network, from `recover` until each is decided or rejected. */
  lostPolicies: z.record(z.string(), z.string()).optional(),
})

/** Where and when the network is backed up. */
export type Target = z.output<typeof target>

const failure = z.object({
  time: z.int(),
  message: z.string(),
  isSkipped: z.boolean().optional(),
  count: z.int().optional(),
})

const item = z.looseObject({
  version: z.literal(1),
  /** The name of its backups in the repository. */
  key: z.string(),
  /** That of the target. The record says nothing about any other. */
  revision: z.string(),
  /** The id of what was saved under that name, and when that was first saved. */
  subjectId: z.string().optional(),
  since: z.int().optional(),
  /** `snapshot` is the id of the snapshot that was saved, from which the next backup continues. */
  saved: z
    .object({ id: z.string(), time: z.int(), sentBytes: z.int(), snapshot: z.string().optional() })
    .optional(),
  saveFailure: failure.optional(),
  tested: z.object({ id: z.string(), time: z.int(), summary: z.string() }).optional(),
  testFailure: failure.optional(),
  /** The other fields are about the whole repository, and are in the item of the network. */
  maintainedAt: z.int().optional(),
  maintenanceFailure: failure.optional(),
  /** What a store across a bridge said after the last run. */
  usage: storeUsage.optional(),
  /** The first fault that a check has found. */
  damage: z.string().optional(),
  /** What the present run does. One that has died leaves it. `hostname` is that in its locks. */
  activity: z
    .object({ node: nodeId, time: z.int(), line: z.string(), hostname: z.string().optional() })
    .optional(),
  /** The name of the copy that a test is about to make, until it has been removed. */
  testCopy: z.string().optional(),
})

/** The latest outcomes for one project, VM or volume, or for the network's own state. */
export type Item = z.output<typeof item>

const savedIdentity = z.looseObject({
  node: nodeId,
  /** That of the present target, if its repository has the identity. */
  revision: z.string().optional(),
})

/** A node whose identity is in a backup. The record remembers who could open that. */
export type SavedIdentity = z.output<typeof savedIdentity>

export class BackupStore {
  readonly identities: NamedStore<SavedIdentity>
  readonly #targets: NamedStore<Target>
  readonly #items: NamedStore<Item>

  constructor(deps: SignedRecordStoreDeps) {
    this.identities = new NamedStore(deps, IDENTITIES_PREFIX, savedIdentity)
    this.#targets = new NamedStore(deps, `${BACKUPS_PREFIX}target/`, target)
    this.#items = new NamedStore(deps, `${BACKUPS_PREFIX}items/`, item)
  }

  /** Keeps {@link cached} up to date until the results are disposed of. */
  follow(): readonly AsyncDisposable[] {
    return [this.#targets.follow(), this.#items.follow()]
  }

  /** The locally cached records, which may be stale. */
  get cached(): { readonly target: Target | undefined; readonly items: readonly Item[] } {
    const [found] = this.#targets.all
    return {
      target: found,
      items: this.#items.all.filter((one) => one.revision === found?.revision),
    }
  }

  findTarget(options: AbortOptions): Promise<Target | undefined> {
    return this.#targets.find(TARGET, options)
  }

  /** Rejects with `ERR_NODE_NOT_READY` if there is none. */
  async target(options: AbortOptions): Promise<Target> {
    return (await this.findTarget(options)) ?? refuseWithoutTarget()
  }

  replaceTarget<After extends Target | undefined>(
    by: (now: Target | undefined) => After,
    options: AbortOptions,
  ): Promise<After> {
    return this.#targets.replace(TARGET, by, options)
  }

  changeTarget(change: (now: Target) => Partial<Target>, options: AbortOptions): Promise<Target> {
    return this.replaceTarget(
      (now = refuseWithoutTarget()) => ({ ...now, ...change(now) }),
      options,
    )
  }

  async items({ revision }: Target, options: AbortOptions): Promise<Item[]> {
    return (await this.#items.list(options)).filter((one) => one.revision === revision)
  }

  async item({ revision }: Target, key: string, options: AbortOptions): Promise<Item> {
    const found = await this.#items.find(key, options)
    return found?.revision === revision ? found : { version: 1, key, revision }
  }

  async changeItem(
    { revision }: Target,
    key: string,
    fields: Partial<Item>,
    options: AbortOptions,
  ): Promise<void> {
    const changed = (now: Item | undefined): Item => ({
      ...(now?.revision === revision ? now : { version: 1, key, revision }),
      ...fields,
    })
    await this.#items.replace(key, changed, options)
  }

  async removeItemsExcept(keys: readonly string[], options: AbortOptions): Promise<void> {
    for (const { key } of await this.#items.list(options))
      if (!keys.includes(key)) await this.#items.replace(key, () => undefined, options)
  }
}

function refuseWithoutTarget(): never {
  throw new NotReadyError('this network has no backup target', { fix: NO_TARGET_FIX })
}
