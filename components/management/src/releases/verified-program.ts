/** Verifies a slot before the installed program hands over to it. */
import { existsSync } from 'node:fs'
import { readdir, rm, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { ConflictError, type Paths, type Release } from '@mycelium/component'
import {
  type ArchiveHead,
  checkSignatures,
  openFolder,
  readArchive,
  unpack,
  verifyFolder,
} from '@mycelium/component/signed'
import { slotsIn } from './ledger.ts'
import { type OwnProgram, type Program, programIn } from './programs.ts'

/** How long the copy of another release is kept. A command may still run from it. */
const COPY_KEPT_MS = 7 * 86_400_000

/**
 * Returns the program of a release, or rejects with the reason why it must not run.
 *
 * A daemon runs from the slot. Its signatures were checked before its try, so a key that is removed
 * later does not send the machine back to an older version. Other commands run outside the sandbox
 * of the daemon, which can write to the slot. They run a private copy with checked signatures.
 */
export async function verifiedProgram(
  own: Omit<OwnProgram, 'packageUrl'>,
  paths: Paths,
  release: Release,
  { isDaemon }: { readonly isDaemon: boolean },
): Promise<Program> {
  const slot = join(slotsIn(paths), release.id)
  if (isDaemon) {
    checkHead(await verifyFolder(slot), release)
    return programIn(slot, own.launch.installed)
  }
  const cache = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache')
  const copy = join(cache, 'mycelium-releases', `${release.version}-${release.id}`)
  if (!existsSync(copy)) {
    await using archive = await readArchive((await openFolder(slot)).bytes)
    checkHead(archive.head, release)
    checkSignatures(archive.head, await own.trustedKeysOf(paths))
    // Another command may have made the copy meanwhile.
    await unpack(archive, copy).catch((error: unknown) => {
      if (!existsSync(copy)) throw error
    })
    await removeOldCopies(dirname(copy))
  }
  return programIn(copy, own.launch.installed)
}

function checkHead({ id, manifest }: ArchiveHead, release: Release): void {
  if (id !== release.id || manifest.kind !== 'release' || manifest.version !== release.version)
    throw new ConflictError('its slot has another archive')
}

async function removeOldCopies(folder: string): Promise<void> {
  for (const path of (await readdir(folder)).map((name) => join(folder, name))) {
    const { mtimeMs = Infinity } = (await stat(path).catch(() => undefined)) ?? {}
    if (Date.now() - mtimeMs > COPY_KEPT_MS) await rm(path, { recursive: true, force: true })
  }
}
