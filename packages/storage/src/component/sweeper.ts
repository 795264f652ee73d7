import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isLeftBehind } from '../core/plan-volume.ts'
import { isCopyName } from '../data-path.ts'
import type { HandlersDeps } from './handlers.ts'
import { describeCopy } from './local-replicas.ts'
import { copiesFolderOf, listCopies } from './paths.ts'

/** Of a folder that is being erased: half a copy must never pass for one. */
const ERASED = '.erased'

/** Erases the copies of volumes that were deleted or moved while this node was away. */
export class Sweeper {
  readonly #deps: HandlersDeps
  readonly #folder: string
  /** The shared state does not account for them, as after an older one was restored. */
  readonly #strays = new Set<string>()
  /** The volume whose copy here nobody may open now. */
  barred: string | undefined
  hasWork = true

  constructor(deps: HandlersDeps, folder: string) {
    this.#deps = deps
    this.#folder = folder
  }

  /** @param isKept - says so from memory, so that a node at rest asks nobody */
  async sweep(isKept: (id: string) => boolean, signal: AbortSignal): Promise<void> {
    const names = (await listCopies(this.#folder)).filter((name) => !this.#strays.has(name))
    this.hasWork = names.length > 0
    for (const name of names) {
      const path = join(copiesFolderOf(this.#folder), name)
      const [id = '', uid = ''] = name.split('.')
      if (name.endsWith(ERASED)) await rm(path, { recursive: true, force: true })
      if (!isCopyName(name) || isKept(id) || !(await this.#isOrphan(id, uid, signal))) continue
      if (!(await this.#isSuperseded(id, name, signal))) continue
      // Asked again behind the bar: an owner that wants a copy here has recorded that before.
      this.barred = id
      try {
        if (!(await this.#isOrphan(id, uid, signal))) continue
        await rename(path, path + ERASED)
      } finally {
        this.barred = undefined
      }
      await rm(path + ERASED, { recursive: true, force: true })
      this.#deps.logger.log('info', 'a copy that no volume needs was erased', { path })
    }
  }

  /**
   * A record from a backup may name copies that were erased since, or are older than this one. So
   * each must be there, and have served an owner no earlier than the last one here.
   */
  async #isSuperseded(id: string, name: string, signal: AbortSignal): Promise<boolean> {
    const { calls, definitions, holders, logger } = this.#deps
    const { record } = await holders.standing(id, signal)
    if (record === undefined) return await definitions.wasDeleted(id, { signal })
    try {
      const own = await describeCopy(this.#folder, name)
      for (const { node, disk } of record.copies) {
        const other = await calls.ask(node, { type: 'copy', name }, signal)
        if (other.disk === disk && BigInt(other.promised) >= BigInt(own.promised)) continue
        this.#keep(name, 'a copy is kept that may be newer than those of its volume')
        return false
      }
      return true
    } catch (error) {
      logger.log('debug', 'a copy is kept for now', { name, error: String(error) })
      return false
    }
  }

  #keep(name: string, why: string): void {
    this.#strays.add(name)
    this.#deps.logger.log('warn', why, { path: join(copiesFolderOf(this.#folder), name) })
  }

  async #isOrphan(id: string, uid: string, signal: AbortSignal): Promise<boolean> {
    const { self, definitions, holders, holdings, members } = this.#deps
    const { record } = await holders.standing(id, signal)
    // In this order, a volume that is deleted meanwhile is not taken for a stray.
    const isDefined =
      record !== undefined || (await definitions.list({ signal })).some((one) => one.id === id)
    if (await definitions.wasDeleted(id, { signal })) return true
    // An owner on this node needs no channel, so the bar does not stop it.
    if (record)
      return !holdings.has(id) && isLeftBehind({ node: self, uid }, record, members.isReached)
    if (!isDefined) this.#keep(`${id}.${uid}`, 'a copy of an unknown volume is kept')
    return false
  }
}
