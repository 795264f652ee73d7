/**
 * The directory of one run, on the disk of the data directory. Its name also tells other runs that
 * the guest of this one is still in use.
 */
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readdir, rm, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { codeOf, makeOwnFolder, NotReadyError, sweepOwnFolders } from '@mycelium/component'

const PREFIX = 'doctor-report-'
const FOLDER_NAME = /^doctor-report-[\dA-Za-z]{6}$/
/** No run lasts this long. Such a directory was left by a power failure. */
const AGE_MAX_MS = 600_000

/** The form of the name that a run gives to its guest and to that guest's image. */
export const GUEST_NAME = /^doctor-report-[\da-f]{12}$/

export interface RunFolder extends AsyncDisposable {
  readonly path: string
  readonly guestName: string
  /** Returns the guest names of all runs that are alive on this machine. */
  guestsInUse(): Promise<readonly string[]>
}

/**
 * Creates the directory, and removes those of killed runs. If there is no data directory yet, it
 * uses the nearest existing parent.
 *
 * @throws {NotReadyError} as a rejection, if this user cannot write there
 */
export async function openRunFolder(dataFolder: string): Promise<RunFolder> {
  let parent = dataFolder
  while (!existsSync(parent)) parent = dirname(parent)
  await sweepOwnFolders(PREFIX, parent)
  const path = await makeOwnFolder(PREFIX, parent).catch((cause: unknown) => {
    const fix = 'run it as the user of the node, usually with sudo, on a disk with free space'
    throw new NotReadyError(`${parent} cannot be written (${codeOf(cause)})`, { fix, cause })
  })
  return {
    path,
    guestName: guestNameOf(basename(path)),
    guestsInUse: async () => (await youngFolders(parent)).map(guestNameOf),
    [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }),
  }
}

function guestNameOf(folderName: string): string {
  return PREFIX + hash('sha256', folderName).slice(0, 12)
}

/** Returns the names of the runs' directories, after removing those that are too old. */
async function youngFolders(parent: string): Promise<string[]> {
  const young: string[] = []
  for (const name of (await readdir(parent)).filter((one) => FOLDER_NAME.test(one))) {
    const path = join(parent, name)
    // Its run may have ended meanwhile.
    const { mtimeMs } = await stat(path).catch(() => ({ mtimeMs: 0 }))
    if (Date.now() - mtimeMs < AGE_MAX_MS) young.push(name)
    else await rm(path, { recursive: true, force: true })
  }
  return young
}
