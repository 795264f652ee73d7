import { open, readFile, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import { ignoring } from '@mycelium/interface/errors'

/**
 * Replaces a small file atomically and durably, with mode 0600. Creates its directory (0700) if
 * needed.
 */
export async function writeStateFile(path: string, bytes: Uint8Array | string): Promise<void> {
  const folder = dirname(path)
  await makeFolders(folder)
  await using file = await open(`${path}.new`, 'w', 0o600)
  await file.writeFile(bytes)
  await file.sync()
  await rename(`${path}.new`, path)
  await using entry = await open(folder, 'r')
  await entry.sync()
}

/** Reads a state file. Returns undefined if it does not exist. */
export async function readStateFile(path: string): Promise<Uint8Array | undefined> {
  return await readFile(path).catch(ignoring('ENOENT'))
}
