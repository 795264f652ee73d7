/** Archives as directories: the one that is packed, and the one that a machine runs. */
import { createHash, randomUUID } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { open, readFile, rename, rm, stat } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { listTree, makeFolders, syncFolder, TEMPORARY_SUFFIX, writeAll } from '@mycelium/disk'
import { UsageError } from '../errors.ts'
import { writeStateFile } from '../machine/state-file.ts'
import { type Archive, archiveOf, readArchive } from './archive.ts'
import {
  ARCHIVE_BYTES_MAX,
  type ArchiveFile,
  type ArchiveHead,
  type Manifest,
  MANIFEST_FILE,
  parseHead,
  SIGNATURES_FILE,
} from './manifest.ts'

/** Makes the unsigned head for all files in a directory. Rejects with `ERR_NODE_USAGE`. */
export async function describeFolder(
  folder: string,
  { kind, name, version }: Pick<Manifest, 'kind' | 'name' | 'version'>,
): Promise<ArchiveHead> {
  const files: ArchiveFile[] = []
  let total = 0
  for (const path of await pathsIn(folder)) {
    const found = await stat(join(folder, path))
    if (!found.isFile()) throw new UsageError(`${path} is neither a file nor a link to one`)
    if ((total += found.size) > ARCHIVE_BYTES_MAX)
      throw new UsageError(`the files have more than ${ARCHIVE_BYTES_MAX / 2 ** 20} MiB`)
    const hash = createHash('sha256')
    for await (const piece of createReadStream(join(folder, path))) hash.update(piece as Buffer)
    const isExecutable = (found.mode & 0o100) !== 0
    files.push({ path, bytes: found.size, sha256: hash.digest('hex'), isExecutable })
  }
  const manifest: Manifest = { format: 1, kind, name, version, files }
  return parseHead(JSON.stringify(manifest, undefined, 1), '{}')
}

/**
 * Writes the files of an archive into a directory, which is whole and durable once it has its name.
 * A directory that has these files already is kept, since programs may run from it, and gets the
 * archive's signatures. Rejects with `ERR_NODE_USAGE` if a file differs from the manifest.
 */
export async function unpack(archive: Archive, folder: string): Promise<void> {
  const { id, manifest, text, signatures } = archive.head
  const temporary = `${folder}.${randomUUID()}${TEMPORARY_SUFFIX}`
  try {
    for (const file of manifest.files) await writeFile(archive, file, join(temporary, file.path))
    await writeStateFile(join(temporary, MANIFEST_FILE), text)
    await writeStateFile(join(temporary, SIGNATURES_FILE), JSON.stringify(signatures))
    if ((await verifyFolder(folder).catch(() => undefined))?.id === id) {
      await rename(join(temporary, SIGNATURES_FILE), join(folder, SIGNATURES_FILE))
      return await syncFolder(folder)
    }
    await rm(folder, { recursive: true, force: true })
    await rename(temporary, folder)
    await syncFolder(dirname(folder))
  } finally {
    await rm(temporary, { recursive: true, force: true })
  }
}

/** Returns the head of an unpacked archive, and the archive as a stream. It verifies nothing. */
export async function openFolder(
  folder: string,
): Promise<{ readonly head: ArchiveHead; readonly bytes: AsyncIterable<Uint8Array> }> {
  const textOf = (name: string): Promise<string> => readFile(join(folder, name), 'utf8')
  const head = parseHead(await textOf(MANIFEST_FILE), await textOf(SIGNATURES_FILE))
  return { head, bytes: archiveOf(head, folder) }
}

/** Checks that a directory has the files of its manifest and no others. Resolves to its head. */
export async function verifyFolder(folder: string): Promise<ArchiveHead> {
  await using archive = await readArchive((await openFolder(folder)).bytes)
  const { files } = archive.head.manifest
  const known = new Set([MANIFEST_FILE, SIGNATURES_FILE, ...files.map(({ path }) => path)])
  const extra = (await pathsIn(folder)).find((path) => !known.has(path))
  if (extra !== undefined) throw new UsageError(`its file ${extra} is not in the manifest`)
  // Reading a file to its end checks its hash.
  for (const file of files) for await (const piece of archive.read(file)) void piece
  return archive.head
}

async function pathsIn(folder: string): Promise<string[]> {
  return (await listTree(folder))
    .filter((entry) => !entry.isDirectory())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
    .sort()
}

async function writeFile(archive: Archive, file: ArchiveFile, path: string): Promise<void> {
  await makeFolders(dirname(path))
  await using handle = await open(path, 'wx', 0o600)
  let offset = 0
  for await (const piece of archive.read(file)) {
    await writeAll(handle, piece, offset)
    offset += piece.length
  }
  // The directories are private. QEMU runs as another user, and gets some files as descriptors.
  await handle.chmod(file.isExecutable ? 0o755 : 0o644)
  await handle.sync()
  await syncFolder(dirname(path))
}
