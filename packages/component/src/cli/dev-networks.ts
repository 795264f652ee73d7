/** The prefix of the temporary directories by which commands find `mycelium up --dev` networks. */
import { readFile, readlink, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isAnswering } from '@mycelium/interface/net'
import { isOurs, makeOwnFolder, namesIn, sweepOwnFolders } from '../machine/own-folder.ts'
import { socketIn } from '../machine/paths.ts'

const PREFIX = 'mycelium-dev-'
/** The name of the symlink to the data directory, if the network keeps its data elsewhere. */
const ELSEWHERE = 'data-folder'

export interface DevFolder extends AsyncDisposable {
  /** The absolute path of the data directory. */
  readonly dataFolder: string
}

/**
 * Creates the temporary directory of a new dev network, and removes those of killed ones. Disposing
 * removes the directory and its contents.
 *
 * @param dataDir - where to keep the data permanently.
 * @default the temporary directory
 */
export async function createDevFolder(dataDir?: string): Promise<DevFolder> {
  await sweepOwnFolders(PREFIX, tmpdir())
  const folder = await makeOwnFolder(PREFIX, resolve(tmpdir()))
  if (dataDir !== undefined) await symlink(resolve(dataDir), join(folder, ELSEWHERE))
  return {
    dataFolder: dataDir === undefined ? folder : resolve(dataDir),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true, force: true }),
  }
}

/** Returns whether another user is running a dev network, which this user cannot access. */
export async function hasForeignNetwork(): Promise<boolean> {
  const within = resolve(tmpdir())
  // lists the sockets of all users
  const sockets = await readFile('/proc/net/unix', 'utf8').catch(() => '')
  const running = namesIn(within, PREFIX)
    .map((name) => join(within, name))
    .filter((folder) => sockets.includes(` ${socketIn(folder)}\n`))
  const ours = await Promise.all(running.map((folder) => isOurs(folder).catch(() => true)))
  return ours.includes(false)
}

/** Returns the data directories of this user's running dev networks, sorted by name. */
export async function findDevNetworks(): Promise<readonly string[]> {
  const within = resolve(tmpdir())
  const found = namesIn(within, PREFIX).map(async (name) => {
    const folder = join(within, name)
    if (!(await isOurs(folder).catch(() => false))) return []
    const dataFolder = await readlink(join(folder, ELSEWHERE)).catch(() => folder)
    return (await isAnswering(socketIn(dataFolder))) ? [dataFolder] : []
  })
  return (await Promise.all(found)).flat().sort()
}
