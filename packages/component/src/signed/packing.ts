/** The files that the commands which pack and sign archives read and write. */
import { createReadStream, existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createWholeFile } from '@mycelium/disk'
import { readBounded } from '../machine/bounded-file.ts'
import { decodeText } from '../core/typed-text.ts'
import { ExistsError } from '../errors.ts'
import { makeOwnFolder, sweepOwnFolders } from '../machine/own-folder.ts'
import { archiveOf, readArchive } from './archive.ts'
import type { ArchiveHead } from './manifest.ts'

const KEY_BYTES_MAX = 4_096
const FOLDER_PREFIX = 'mycelium-release-'

/** Reads the text of a private key. Rejects with `ERR_NODE_USAGE`. */
export async function readKey(path: string): Promise<string> {
  return decodeText(await readBounded({ file: path, what: 'the key', bytesMax: KEY_BYTES_MAX }))
}

/**
 * Writes the archive of a head whose files are in a directory. It replaces an archive at `path`,
 * but no other file, such as the key.
 */
export async function writeArchive(
  path: string,
  head: ArchiveHead,
  folder: string,
): Promise<ArchiveHead> {
  if (existsSync(path)) {
    await using _old = await readArchive(createReadStream(path)).catch((cause: unknown) => {
      throw new ExistsError(path, { cause })
    })
  }
  await using file = await createWholeFile(path, (to) => writeFile(to, archiveOf(head, folder)))
  await file.chmod(0o644)
  return head
}

/** Gives `work` the path of a directory that does not exist yet, and removes it afterwards. */
export async function inScratch<Result>(
  work: (folder: string) => Promise<Result>,
): Promise<Result> {
  await sweepOwnFolders(FOLDER_PREFIX, tmpdir())
  const scratch = await makeOwnFolder(FOLDER_PREFIX, tmpdir())
  try {
    return await work(join(scratch, 'files'))
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}
