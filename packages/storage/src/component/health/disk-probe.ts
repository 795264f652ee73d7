import { constants } from 'node:fs'
import { stat, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { diskRefusalOf } from '@mycelium/disk'
import type { Clock } from '@mycelium/interface'
import { type DiskTrouble, HUNG_MS } from './faults.ts'

const PROBE_INTERVAL_MS = 4_000
/** With less free space than this, writes to new blocks are about to block. */
const FREE_BYTES_MIN = 2 ** 20
/** The file is overwritten in place, which works on a full disk. */
const FLAGS = constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_DSYNC

interface DiskProbeDeps {
  readonly clock: Clock
  readonly folder: string
  readonly paths: { readonly dataFolder: string }
}

/**
 * Tests the directory for volumes with a small durable write, if it is on a disk of its own. The
 * node itself tests the disk of its data directory.
 */
export class DiskProbe {
  readonly #deps: DiskProbeDeps
  #runningSince: number | undefined
  #dueAt = -Infinity
  #found: DiskTrouble | undefined

  constructor(deps: DiskProbeDeps) {
    this.#deps = deps
  }

  get trouble(): DiskTrouble | undefined {
    const isHung = this.#deps.clock.now() - (this.#runningSince ?? Infinity) >= HUNG_MS
    return isHung ? 'hung' : this.#found
  }

  /** Runs a test if one is due. Call it again only after it has settled. */
  async poll(): Promise<void> {
    const { clock } = this.#deps
    if (clock.now() < this.#dueAt) return
    this.#runningSince = clock.now()
    // A missing directory is not a disk fault. The replica checks report it.
    this.#found = await this.#probe().catch((error: unknown) => diskRefusalOf(error)?.kind)
    this.#runningSince = undefined
    this.#dueAt = clock.now() + PROBE_INTERVAL_MS
  }

  async #probe(): Promise<DiskTrouble | undefined> {
    const { folder, paths } = this.#deps
    if ((await stat(folder)).dev === (await stat(paths.dataFolder)).dev) return undefined
    await writeFile(join(folder, 'probe'), 'probe\n', { flag: FLAGS, mode: 0o600 })
    const { bavail, bsize } = await statfs(folder)
    return bavail * bsize < FREE_BYTES_MIN ? 'full' : undefined
  }
}
