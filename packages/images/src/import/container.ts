import { mkdir, open, readFile } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { writeAll } from '@mycelium/disk'
import { programOf } from '../core/container-program.ts'
import { FileTree, type FolderNode } from '../core/file-tree.ts'
import type { GuestProgram } from '../core/guest.ts'
import { packingOf } from '../core/marks.ts'
import { type ContainerConfig, readConfig } from '../core/oci.ts'
import { Refusal } from '../core/refusal.ts'
import { TarReader } from '../core/tar.ts'
import { UNPACK_FREE_BYTES, UNPACK_RATIO_MAX, UnpackBudget } from '../core/unpack-budget.ts'
import { openArchive } from './archive.ts'
import { findImage, type Layer } from './archived-image.ts'
import { checkedLayer, type Chunks, readHead, readPart } from './file-part.ts'
import { unpacked } from './unpack.ts'
import type { Workspace } from './workspace.ts'

/** The maximum size of /etc/passwd and /etc/group. Larger files are ignored. */
const USER_FILE_BYTES_MAX = 1_048_576

export interface Container {
  readonly root: FolderNode
  readonly program: GuestProgram
  /** Returns the absolute path of the file that holds a content. */
  readonly pathOf: (content: number) => string
}

/**
 * Reads an image in the format of `docker save` or the OCI. The contents of its files are written
 * to numbered files in the workspace.
 *
 * @throws {Refusal} if it is broken or hostile
 */
export async function readContainer(path: string, workspace: Workspace): Promise<Container> {
  const archive = await openArchive(path, workspace)
  const { configBytes, layers } = await findImage(archive, workspace.build.architecture)
  const config = readConfig(configBytes)
  if (config.layerDigests.length !== layers.length) {
    throw new Refusal(`it has ${layers.length} layers and says ${config.layerDigests.length}`)
  }
  const folder = join(workspace.folder, 'contents')
  await mkdir(folder)
  const unpacking = new Unpacking(folder, workspace)
  for (const [index, layer] of layers.entries()) {
    await unpacking.addLayer(layer, config.layerDigests[index] ?? '', workspace)
  }
  return await unpacking.finish(config)
}

/** Unpacks layers into a file tree. */
class Unpacking {
  readonly #tree = new FileTree()
  readonly #folder: string
  readonly #budget: UnpackBudget
  #contents = 0

  constructor(folder: string, { freeBytes: bytesMax }: Workspace) {
    this.#folder = folder
    const [ratioMax, freeBytes] = [UNPACK_RATIO_MAX, UNPACK_FREE_BYTES]
    this.#budget = new UnpackBudget({ bytesMax, ratioMax, freeBytes })
  }

  /** @param layerDigest - the digest of the uncompressed layer */
  async addLayer(layer: Layer, layerDigest: string, workspace: Workspace): Promise<void> {
    // Detect the compression from the first bytes, regardless of the media type.
    const packing = packingOf(await readHead(layer.path, layer.start, layer.bytes))
    const packed = checkedLayer(readPart(layer), layer.digest)
    this.#budget.read(layer.bytes)
    this.#tree.beginLayer()
    const plain = unpacked(packed, { packing, what: 'a layer' }, workspace)
    await this.#unpack(checkedLayer(plain, layerDigest))
  }

  async finish(config: ContainerConfig): Promise<Container> {
    const pathOf = (content: number): string => join(this.#folder, `${content}`)
    const read = async (path: string): Promise<string> => {
      const found = this.#tree.file(path)
      const isShort = found !== undefined && found.bytes <= USER_FILE_BYTES_MAX
      return isShort ? await readFile(pathOf(found.content), 'utf8') : ''
    }
    const files = { passwd: await read('etc/passwd'), group: await read('etc/group') }
    const program = programOf(config, files)
    this.#tree.makeFolder(program.directory ?? '/')
    return { root: this.#tree.root(), program, pathOf }
  }

  async #unpack(chunks: Chunks): Promise<void> {
    const reader = new TarReader()
    let file: FileHandle | undefined
    try {
      for await (const chunk of chunks) {
        this.#budget.unpack(chunk.length)
        for (const part of reader.push(chunk)) {
          if (part.type === 'content') {
            if (file) await writeAll(file, part.bytes, part.at)
            continue
          }
          await file?.close()
          file = undefined
          this.#tree.add(part.entry, this.#contents)
          if (part.entry.type !== 'file') continue
          file = await open(join(this.#folder, `${this.#contents++}`), 'wx')
          const { bytes, storedBytes } = part.entry
          if (storedBytes === undefined) continue
          this.#budget.unpack(Math.max(0, bytes - storedBytes))
          await file.truncate(bytes)
        }
      }
      reader.end('optional')
    } finally {
      await file?.close()
    }
  }
}
