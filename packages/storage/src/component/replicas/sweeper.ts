import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { inspectReplica, setAside } from '../../replica/replica-folder.ts'
import { isRestoredSince } from '../../core/generation.ts'
import { isLeftBehind } from '../../core/placement/plan-volume.ts'
import { isCopyName } from '../../data-path.ts'
import { idsOf } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { describeCopy } from './local-replicas.ts'
import { copiesFolderOf, listCopies } from '../paths.ts'

/** The suffix of a directory that is being erased, so a partial replica never passes for whole. */
const ERASED = '.erased'

/** Erases the replicas of volumes that were deleted or moved while this node was unreachable. */
export class Sweeper {
  readonly #deps: VolumeDeps
  readonly #folder: string
  /** Replicas that the shared state does not explain, for example after a restore. */
  readonly #strays = new Set<string>()
  /** The volume whose local replica nobody may open at the moment. */
  barred: string | undefined
  hasWork = true

  constructor(deps: VolumeDeps, folder: string) {
    this.#deps = deps
    this.#folder = folder
  }

  /**
   * Erases orphaned replicas.
   * @param isKept - answers from memory, so an idle node sends no requests
   */
  async sweep(isKept: (id: string) => boolean, signal: AbortSignal): Promise<void> {
    const names = (await listCopies(this.#folder)).filter((name) => !this.#strays.has(name))
    this.hasWork = names.length > 0
    for (const name of names) {
      const path = join(copiesFolderOf(this.#folder), name)
      const [id = '', uid = ''] = name.split('.')
      if (name.endsWith(ERASED)) await rm(path, { recursive: true, force: true })
      if (!isCopyName(name) || isKept(id) || !(await this.#isOrphan(id, uid, signal))) continue
      if (!(await this.#isSuperseded(id, name, signal))) continue
      const abandoned = await this.#abandonedDisk(id, name, signal)
      // Check again with access barred. An owner that wants a replica here records that first.
      this.barred = id
      try {
        if (!(await this.#isOrphan(id, uid, signal))) continue
        await (abandoned ? setAside(path, abandoned) : rename(path, path + ERASED))
      } finally {
        this.barred = undefined
      }
      if (abandoned) continue
      await rm(path + ERASED, { recursive: true, force: true })
      this.#deps.logger.log('info', 'a replica that no volume needs was erased', { path })
    }
  }

  /** Returns the `disk` of a local replica, if an owner or a restore gave up its newer writes. */
  async #abandonedDisk(id: string, name: string, signal: AbortSignal): Promise<string | undefined> {
    const { record, version } = await this.#deps.holders.leaseState(id, signal)
    const found = record && (await inspectReplica(join(copiesFolderOf(this.#folder), name)))
    if (!found?.isComplete) return undefined
    const isListed = record?.abandoned?.some((one) => one.disk === found.disk) ?? false
    const mayBeAhead = found.mayBeAhead ?? isRestoredSince(found.promised, version)
    return isListed || mayBeAhead ? found.disk : undefined
  }

  /**
   * Checks that the recorded replicas replace this one. A restored record may name replicas that
   * were since erased or are older. So each must exist and have promised an epoch at least as high.
   */
  async #isSuperseded(id: string, name: string, signal: AbortSignal): Promise<boolean> {
    const { rpc, definitions, holders, logger } = this.#deps
    const { record } = await holders.leaseState(id, signal)
    if (record === undefined) return await definitions.wasDeleted(id, { signal })
    try {
      const own = await describeCopy(this.#folder, name)
      for (const { node, disk } of record.copies) {
        const other = await rpc.ask(node, { type: 'copy', name }, signal)
        if (other.disk === disk && BigInt(other.promised) >= BigInt(own.promised)) continue
        this.#keep(name, 'a replica is kept that may be newer than those of its volume')
        return false
      }
      return true
    } catch (error) {
      logger.log('debug', 'a replica is kept for now', { name, error: String(error) })
      return false
    }
  }

  #keep(name: string, why: string): void {
    this.#strays.add(name)
    this.#deps.logger.log('warn', why, { path: join(copiesFolderOf(this.#folder), name) })
  }

  async #isOrphan(id: string, uid: string, signal: AbortSignal): Promise<boolean> {
    const { self, definitions, holders, openVolumes, members } = this.#deps
    const { record } = await holders.leaseState(id, signal)
    // Reading in this order keeps a volume that is being deleted from looking like a stray.
    const isDefined =
      record !== undefined ||
      (await definitions.list({ signal })).some((one) => idsOf(one).includes(id))
    if (await definitions.wasDeleted(id, { signal })) return true
    // An owner on this node uses no channel, so barring access does not stop it.
    if (record)
      return !openVolumes.has(id) && isLeftBehind({ node: self, uid }, record, members.isReached)
    if (!isDefined) this.#keep(`${id}.${uid}`, 'a replica of an unknown volume is kept')
    return false
  }
}
