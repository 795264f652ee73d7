/** Networks of `mycelium up --dev`: commands find them by their folders in the temporary folder. */
import { readFile, readlink, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isAnswering } from '../client/answering.ts'
import { isOurs, makeOwnFolder, namesIn, sweepOwnFolders } from '../own-folder.ts'
import { socketIn } from '../paths.ts'

const PREFIX = 'mycelium-dev-'
/** In the folder of a network that has its data elsewhere: a link to there. */
const ELSEWHERE = 'data-folder'

export interface DevFolder extends AsyncDisposable {
  /** Absolute. */
  readonly dataFolder: string
}

/**
 * Makes the folder of a new dev network, and removes those of killed ones. Disposing removes it,
 * with all that is in it.
 *
 * @param dataDir - where its data is to be, and to stay. @default in that folder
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

/** Whether a dev network of another user runs, which this one may not ask. */
export async function hasForeignNetwork(): Promise<boolean> {
  const within = resolve(tmpdir())
  const sockets = await readFile('/proc/net/unix', 'utf8').catch(() => '') // of all users
  const running = namesIn(within, PREFIX)
    .map((name) => join(within, name))
    .filter((folder) => sockets.includes(` ${socketIn(folder)}\n`))
  const ours = await Promise.all(running.map((folder) => isOurs(folder).catch(() => true)))
  return ours.includes(false)
}

/** Data folders of the dev networks of this user that run, in the order of their names. */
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
