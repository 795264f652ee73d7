/** Indexes the files of a container image in a tar archive or a directory. */
import { opendir, stat } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { checkNoDisk } from '../core/disk-format.ts'
import { findMark, isTar } from '../core/marks.ts'
import { LAYERS_MAX } from '../core/oci.ts'
import { quoted, Refusal } from '../core/refusal.ts'
import { TarReader } from '../core/tar.ts'
import { UNPACK_FREE_BYTES, UNPACK_RATIO_MAX, UnpackBudget } from '../core/unpack-budget.ts'
import { ImageRefusedError } from '../errors.ts'
import { type FilePart, readHead, readPart } from './file-part.ts'
import { unpackFile } from './unpack.ts'
import { measure, type Workspace } from './workspace.ts'

/** Each layer of an image comes with at most two documents, plus their directories. */
const ENTRIES_MAX: number = 8 * LAYERS_MAX
export const NO_IMAGE = 'an image is what docker save writes, not docker export'
const TOO_MANY = `it has more than ${ENTRIES_MAX} entries: ${NO_IMAGE}`

/** The files by {@link archivedName}. A name is only a key, and is never used as a local path. */
export type Archive = ReadonlyMap<string, FilePart>

/** Normalizes the name of a file in an archive. */
export function archivedName(path: string): string {
  return posix.join('/', path).slice(1)
}

/**
 * Opens an archive or a directory.
 * @throws {Refusal} if it is not a supported archive
 */
export async function openArchive(path: string, workspace: Workspace): Promise<Archive> {
  const found = await stat(path)
  if (found.isDirectory()) {
    const names = await listImageFolder(path)
    const files = names.map(async (name) => [name, await wholeFile(join(path, name))] as const)
    return new Map(await Promise.all(files))
  }
  if (!found.isFile()) throw new Refusal('it is not a file')
  if (found.size === 0) throw new Refusal('it is empty')
  const to = join(workspace.folder, 'archive')
  const limits = { ratioMax: UNPACK_RATIO_MAX, freeBytes: UNPACK_FREE_BYTES }
  const budget = new UnpackBudget({ ...limits, bytesMax: workspace.freeBytes })
  budget.read(found.size)
  const count = (bytes: number): void => budget.unpack(bytes)
  const plain = await unpackFile({ from: path, to, count }, workspace)
  const head = await readHead(plain)
  if (!isTar(head)) checkNoDisk(head, 'container')
  if (findMark(head, [['UTF-16', 0, '\xff\xfe']])) {
    throw new Refusal('it was saved as text, as by > of PowerShell: use docker save -o FILE')
  }
  return await readTar(await wholeFile(plain), workspace)
}

/**
 * Lists the files that an import reads from an image directory, relative to it. A symlink, as Bazel
 * writes them, counts only if it is named by a digest that its target matches.
 *
 * Rejects with `ERR_IMAGES_REFUSED` if the directory holds no image.
 */
export async function listImageFolder(folder: string): Promise<readonly string[]> {
  const names: string[] = []
  const folders = ['']
  let count = 0
  for (const above of folders) {
    for await (const entry of await opendir(join(folder, above))) {
      if (++count > ENTRIES_MAX) throw new ImageRefusedError(folder, TOO_MANY)
      const name = join(above, entry.name)
      if (entry.isFile() || (entry.isSymbolicLink() && (await leadsToBlob(folder, name))))
        names.push(name)
      if (entry.isDirectory()) folders.push(name)
    }
    if (!names.includes('index.json') && !names.includes('manifest.json')) {
      throw new ImageRefusedError(folder, 'it is a directory without index.json or manifest.json')
    }
  }
  return names
}

/** True if a symlink's target matches its digest. Other links are reported as missing if needed. */
async function leadsToBlob(folder: string, name: string): Promise<boolean> {
  const digest = /^blobs\/sha256\/([\da-f]{64})$/.exec(name)?.[1]
  if (digest === undefined) return false
  const path = join(folder, name)
  const found = await stat(path).catch(() => undefined)
  // The kernel's virtual files have size 0, and some never end.
  return found?.isFile() === true && found.size > 0 && (await measure(path)).digest === digest
}

async function wholeFile(path: string): Promise<FilePart> {
  return { path, start: 0, bytes: (await stat(path)).size }
}

async function readTar(whole: FilePart, { signal }: Workspace): Promise<Archive> {
  const files = new Map<string, FilePart>()
  // Identical layers are stored as one file and links to it.
  const links = new Map<string, string>()
  const reader = new TarReader()
  let count = 0
  for await (const chunk of readPart(whole)) {
    signal?.throwIfAborted()
    for (const part of reader.push(chunk)) {
      if (part.type === 'content') continue
      if (++count > ENTRIES_MAX) throw new Refusal(TOO_MANY)
      const { path, type, target, bytes, storedBytes } = part.entry
      if (storedBytes !== undefined) {
        throw new Refusal(
          `${quoted(path)} is a sparse file: import the directory that tar -xf makes`,
        )
      }
      const name = archivedName(path)
      if (type === 'file') files.set(name, { ...whole, start: part.contentAt, bytes })
      if (type === 'hardlink') links.set(name, target)
      if (type === 'symlink') links.set(name, posix.resolve('/', posix.dirname(name), target))
    }
  }
  reader.end()
  for (const [name, target] of links) {
    const file = files.get(archivedName(target))
    if (file) files.set(name, file)
  }
  return files
}
