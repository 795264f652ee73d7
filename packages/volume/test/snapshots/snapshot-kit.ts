/** A machine whose volume and snapshots are in memory, and which can lose power or run full. */
import type { BlockVolume } from '@mycelium/interface'
import type { ImageLoan } from '../../src/image-loan.ts'
import type { Catalog } from '../../src/snapshots/catalog.ts'
import { LayeredVolume } from '../../src/snapshots/layered-volume.ts'
import type { SnapshotFiles } from '../../src/snapshots/snapshot-files.ts'
import type { StoredFile } from '../../src/stored-file.ts'
import { memoryFiles, type Opened, openUnreliable, type Rest } from '../file-volume-kit.ts'
import { createMemoryFile, UnreliableFile } from '../unreliable-file.ts'

export class Machine {
  readonly stored = new Map<string, StoredFile>()
  /** The files of snapshots, as they were opened since the last power failure. */
  readonly opened = new Map<string, UnreliableFile>()
  readonly dropped: string[] = []
  /** Runs before each change of the directory, and may throw. */
  beforeChange: (what: string) => void = () => {}
  freeBytes: number = Infinity
  /** The format of the next snapshot. */
  format: 1 | 2 = 2
  live!: Opened
  volume!: LayeredVolume
  readonly #liveFiles = memoryFiles()
  readonly #sizeBytes: number
  #catalog: Catalog | undefined
  #boot = 0

  constructor(sizeBytes: number) {
    this.#sizeBytes = sizeBytes
  }

  async open(rest: Rest = {}): Promise<LayeredVolume> {
    const sizeBytes = this.#boot === 0 ? this.#sizeBytes : this.live.volume.sizeBytes
    this.live = openUnreliable(this.#liveFiles, { sizeBytes, ...rest }, this.#boot++ === 0)
    return (this.volume = await LayeredVolume.open({
      ...{ live: this.live.volume, files: this.#files(), lost: rest.writer?.lost },
      snapshotFormat: () => this.format,
      onDropped: ({ name }) => this.dropped.push(name),
    }))
  }

  /** Lends the image for the calls that save blocks. Its descriptor is not usable. */
  async lend(): Promise<ImageLoan> {
    Object.assign(this.live.image, { reopen: async () => ({ fd: -1 }) })
    return (await this.volume.lend())!
  }

  async losePower(isKept: () => boolean = () => false): Promise<void> {
    this.#boot++
    const files = [this.live.image, this.live.sums, ...this.opened.values()]
    await Promise.all(files.map((file) => file.losePower(isKept)))
    await this.volume[Symbol.asyncDispose]()
    this.opened.clear()
  }

  /** Ends the process. What it has not flushed to the files of snapshots can still be lost. */
  async kill(): Promise<void> {
    this.#boot++
    for (const file of [this.live.image, this.live.sums, ...this.opened.values()]) file.kill()
    await this.volume[Symbol.asyncDispose]()
  }

  #files(): SnapshotFiles {
    const boot = this.#boot
    const change = async <Result>(what: string, work: () => Result): Promise<Result> => {
      for (let turn = 0; turn < 20; turn++) await Promise.resolve()
      if (boot !== this.#boot) throw new Error('the power has failed')
      this.beforeChange(what)
      return work()
    }
    const open = (name: string): UnreliableFile | undefined => {
      const file = this.stored.get(name)
      const next =
        file && (this.opened.get(name)?.inNextProcess() ?? new UnreliableFile(file, false))
      return next && this.opened.set(name, next).get(name)
    }
    return {
      readCatalog: async () => this.#catalog,
      writeCatalog: (catalog) => change('catalog', () => void (this.#catalog = catalog)),
      list: async () => [...this.stored.keys()],
      create: (name) =>
        change(name, () => {
          this.stored.set(name, createMemoryFile())
          this.opened.delete(name)
          return open(name)!
        }),
      open: async (name) => open(name),
      freeBytes: async () => this.freeBytes,
      remove: (name) => change(`remove ${name}`, () => void this.stored.delete(name)),
    }
  }
}

export async function contentOf(volume: BlockVolume): Promise<Buffer> {
  const bytes = Buffer.alloc(volume.sizeBytes, 0xff)
  await volume.read(0, bytes)
  return bytes
}
