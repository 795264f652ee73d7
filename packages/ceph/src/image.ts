import { constants } from 'node:os'
import { pause } from '@mycelium/interface/system'
import type { Range } from '@mycelium/storage'
import type { CephClient } from './client.ts'
import { SNAPSHOT_VALID_MS } from './constants.ts'
import { CephCommandError } from './errors.ts'

/** An image is named `mycelium.ID.UID`, so several networks can share a pool. */
const PREFIX = 'mycelium.'
const REMOVED_SUFFIX = '.removed'

/** Returns true if `rbd` has not found a pool, an image or a snapshot. */
export const isMissing = (error: unknown): boolean =>
  error instanceof CephCommandError && error.exitCode === constants.errno.ENOENT

export function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error
}

/** Returns the ids of the volumes that have an image in the pool. */
export async function listVolumes(client: CephClient, signal: AbortSignal): Promise<Set<string>> {
  const names = await client.query<string[]>('rbd', ['ls'], signal)
  return new Set(
    names.filter((name) => name.startsWith(PREFIX)).flatMap((name) => name.split('.')[1] ?? []),
  )
}

/** The management commands for the RBD image of one volume. */
export class RbdImage {
  readonly client: CephClient
  readonly id: string
  readonly name: string

  constructor(client: CephClient, id: string, { uid }: { readonly uid: string }) {
    this.client = client
    this.id = id
    this.name = `${PREFIX}${id}.${uid}`
  }

  /**
   * Creates the image without an exclusive lock, which fences nobody, and so without an object map,
   * which qemu-nbd would consult for reads.
   */
  async create(sizeBytes: number, signal: AbortSignal): Promise<void> {
    await this.#run(
      ['create', this.name, '--size', `${sizeBytes}B`, '--image-feature', 'layering'],
      signal,
    )
    // A user resumes after a crash, so a confirmed write must be durable. Only the image's own
    // setting overrides that of the pool.
    await this.#run(['config', 'image', 'set', this.name, 'rbd_cache', 'false'], signal)
  }

  /** Removes the image with its snapshots, if it exists. */
  async remove(signal: AbortSignal): Promise<void> {
    // Both `snap rm` and `rm` are let through by a full cluster.
    for (const one of (await this.snapshots(signal).catch(ignoreMissing)) ?? [])
      await this.#run(['snap', 'rm', `${this.name}@${one}`, '--no-progress'], signal).catch(
        ignoreMissing,
      )
    await this.#run(['rm', this.name, '--no-progress'], signal).catch(ignoreMissing)
  }

  /** Grows the image, unless an interrupted attempt has done so. Returns the size that it has. */
  async grow(sizeBytes: number, signal: AbortSignal): Promise<number> {
    const { size } = await this.client.query<{ size: number }>('rbd', ['info', this.name], signal)
    if (size >= sizeBytes) return size
    await this.#run(['resize', this.name, '--size', `${sizeBytes}B`, '--no-progress'], signal)
    return sizeBytes
  }

  /** Returns the addresses of the clients that have the image open, and have lately responded. */
  async watchers(signal: AbortSignal): Promise<string[]> {
    type Status = { watchers: { address: string }[] }
    const { watchers } = await this.client.query<Status>('rbd', ['status', this.name], signal)
    return watchers.map(({ address }) => address)
  }

  /** Returns the names of the snapshots, oldest first. */
  async snapshots(signal: AbortSignal): Promise<string[]> {
    type Listed = { id: number; name: string }[]
    const listed = await this.client.query<Listed>('rbd', ['snap', 'ls', this.name], signal)
    return listed.sort((one, other) => one.id - other.id).map(({ name }) => name)
  }

  async takeSnapshot(snapshot: string, signal: AbortSignal): Promise<void> {
    await this.#run(['snap', 'create', `${this.name}@${snapshot}`, '--no-progress'], signal)
  }

  /** Works like {@link snapshots}, but gives one whose removal was cut off its former name. */
  async storedSnapshots(signal: AbortSignal): Promise<string[]> {
    return (await this.snapshots(signal)).map((name) => name.replace(REMOVED_SUFFIX, ''))
  }

  /** Removes a snapshot once its readers can have noticed. See {@link SNAPSHOT_VALID_MS}. */
  async removeSnapshot(snapshot: string, signal: AbortSignal): Promise<void> {
    const name = `${this.client.cluster.pool}/${this.name}@${snapshot}`
    await this.#run(['snap', 'rename', name, name + REMOVED_SUFFIX], signal).catch(ignoreMissing)
    await pause(2 * SNAPSHOT_VALID_MS, signal)
    await this.#run(['snap', 'rm', name + REMOVED_SUFFIX, '--no-progress'], signal).catch(
      ignoreMissing,
    )
  }

  /** Returns what changed between two snapshots, by default from the creation until now. */
  async changes(
    { from, to }: Partial<Record<'from' | 'to', string | undefined>>,
    signal: AbortSignal,
  ): Promise<Range[]> {
    const end = to === undefined ? this.name : `${this.name}@${to}`
    const start = from === undefined ? [] : [`--from-snap=${from}`]
    return await this.client.query<Range[]>('rbd', ['diff', end, ...start], signal)
  }

  async #run(args: readonly string[], signal: AbortSignal): Promise<void> {
    await this.client.run('rbd', args, signal)
  }
}
