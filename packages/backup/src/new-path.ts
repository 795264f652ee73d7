/** Creates a local file or directory so that it appears complete or not at all. */
import { type FileHandle, link, lstat, mkdir, mkdtemp, open, rename, rm } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { BLOCK_BYTES } from './constants.ts'
import { BackupExistsError } from './errors.ts'

/**
 * Has `make` create a file, link or directory at a private path, and then gives it the name `path`.
 * Rejects with `ERR_BACKUP_EXISTS` if that name is taken, even by a dangling link.
 */
export async function createAtomically(
  path: string,
  make: (staged: string) => Promise<void>,
): Promise<void> {
  const exists = new BackupExistsError(`${path} exists already: choose another name`)
  const final = resolve(path)
  // This only saves work. The calls that give the name are what keeps anything from being replaced.
  if (await lstat(final).then(Boolean, () => false)) throw exists
  const staging = await mkdtemp(join(dirname(final), '.restoring-'))
  try {
    const staged = join(staging, 'new')
    await make(staged)
    const isDirectory = (await lstat(staged)).isDirectory()
    await (isDirectory ? mkdir(final, 0o700) : link(staged, final)).catch((error: unknown) => {
      throw (error as NodeJS.ErrnoException).code === 'EEXIST' ? exists : error
    })
    if (isDirectory) await rename(staged, final)
  } finally {
    await rm(staging, { recursive: true, force: true })
  }
  await using parent = await open(dirname(final))
  await parent.sync()
}

/** Writes to a part of a file that is still a hole, and leaves out the blocks of zeroes. */
export async function writeSparse(file: FileHandle, offset: number, bytes: Buffer): Promise<void> {
  const zeroes = Buffer.alloc(BLOCK_BYTES)
  const isZero = (at: number): boolean => zeroes.equals(bytes.subarray(at, at + BLOCK_BYTES))
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
    let end = start
    while (end < bytes.length && !isZero(end)) end = Math.min(end + BLOCK_BYTES, bytes.length)
    // A disk that runs full first takes a part of a write, and fails only the next one.
    while (start < end)
      start += (await file.write(bytes, start, end - start, offset + start)).bytesWritten
  }
}
