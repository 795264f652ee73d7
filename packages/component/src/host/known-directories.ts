import { join } from 'node:path'
import type { Logger } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import * as z from 'zod'
import type { DirectoryUse } from '../services/directories.ts'
import { readStateFile, writeStateFile } from '../machine/state-file.ts'

/** How many directories are kept. The oldest goes first, and then needs its marker again. */
export const KNOWN_DIRECTORIES_MAX = 256
const FILE = 'directories.json'

const stored = z.lazy(() => z.array(z.object({ path: z.string(), purpose: z.string() })))

/**
 * The directories that this node has chosen, or in which it has seen a marker, by their real paths.
 * No method rejects, because a witness must keep working while the data directory's disk is full.
 */
export class KnownDirectories {
  readonly #logger: Logger
  readonly #file: string
  readonly #serial = new Serial()
  #all: readonly DirectoryUse[] | undefined

  constructor(logger: Logger, dataFolder: string) {
    this.#logger = logger
    this.#file = join(dataFolder, FILE)
  }

  has(use: DirectoryUse): Promise<boolean> {
    return this.#serial.run(async () => (await this.#read()).some((one) => isSame(one, use)))
  }

  add({ path, purpose }: DirectoryUse): Promise<void> {
    return this.#serial.run(async () => {
      const others = (await this.#read()).filter((one) => !isSame(one, { path, purpose }))
      this.#all = [...others, { path, purpose }].slice(-KNOWN_DIRECTORIES_MAX)
      await writeStateFile(this.#file, JSON.stringify(this.#all)).catch((error: unknown) =>
        this.#logger.log('warn', 'the list of directories cannot be written', { error }),
      )
    })
  }

  async #read(): Promise<readonly DirectoryUse[]> {
    if (this.#all) return this.#all
    try {
      const bytes = await readStateFile(this.#file)
      this.#all = bytes ? stored.parse(JSON.parse(Buffer.from(bytes).toString())) : []
    } catch (error) {
      this.#logger.log('warn', 'the list of directories cannot be read', { error })
      this.#all = []
    }
    return this.#all
  }
}

const isSame = (one: DirectoryUse, other: DirectoryUse): boolean =>
  one.path === other.path && one.purpose === other.purpose
