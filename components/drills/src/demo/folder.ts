import { rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { makeOwnFolder, NotReadyError, sweepOwnFolders } from '@mycelium/component'

const PREFIX = 'mycelium-demo-'
/** The free space required. The lease log needs far less, but such a disk is nearly full. */
const ROOM_BYTES = 1_048_576

/** The longest socket path. `sun_path` has 108 bytes including the terminator. */
const SOCKET_PATH_BYTES_MAX = 107
const LONGEST_SOCKET = `${PREFIX}XXXXXX/channels/node-1002.sock`

export interface DemoFolder extends AsyncDisposable {
  /** The absolute path. The directory has mode 0700. */
  readonly path: string
}

/**
 * Creates a demo's directory and checks that it has space. Disposing removes it.
 *
 * @param parent - where to create it, by default the temporary directory
 * @throws {NotReadyError} as a rejection, with a fix
 */
export async function createDemoFolder(parent: string = tmpdir()): Promise<DemoFolder> {
  const within = resolve(parent)
  const bytes = Buffer.byteLength(join(within, LONGEST_SOCKET))
  if (bytes > SOCKET_PATH_BYTES_MAX) {
    throw notReady(
      within,
      `has a path that is ${bytes - SOCKET_PATH_BYTES_MAX} bytes too long for sockets in it`,
      'set TMPDIR to a directory with a shorter path',
    )
  }
  let path: string | undefined
  try {
    path = await makeOwnFolder(PREFIX, within)
    await writeFile(join(path, 'room'), new Uint8Array(ROOM_BYTES))
    await rm(join(path, 'room'))
  } catch (cause) {
    if (path !== undefined) await rm(path, { recursive: true, force: true })
    throw explain(within, cause as NodeJS.ErrnoException)
  }
  const made = path
  return {
    path: made,
    [Symbol.asyncDispose]: () => rm(made, { recursive: true, force: true }),
  }
}

function explain(folder: string, cause: NodeJS.ErrnoException): NotReadyError {
  const { code = cause.message } = cause
  if (['ENOENT', 'ENOTDIR'].includes(code)) {
    return notReady(folder, 'does not exist', `mkdir -p ${folder}, or set TMPDIR`, cause)
  }
  if (['ENOSPC', 'EDQUOT'].includes(code)) {
    const fix = 'free some, or set TMPDIR to a directory with room'
    return notReady(folder, `has no room for ${ROOM_BYTES / 1_048_576} MiB`, fix, cause)
  }
  const fix = 'set TMPDIR to a writable directory'
  return notReady(folder, `cannot be written (${code})`, fix, cause)
}

function notReady(folder: string, problem: string, fix: string, cause?: Error): NotReadyError {
  return new NotReadyError(`the temporary directory ${folder} ${problem}`, { fix, cause })
}

/** Removes the directories left by this user's killed demos: see {@link sweepOwnFolders}. */
export async function sweepDemoFolders(parent: string = tmpdir()): Promise<void> {
  await sweepOwnFolders(PREFIX, parent)
}
