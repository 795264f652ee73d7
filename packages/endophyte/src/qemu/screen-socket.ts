/** Gives QEMU's VNC server a listening socket that has no name. */
import { chmodSync, chownSync, closeSync, constants, fstatSync, lstatSync } from 'node:fs'
import { mkdtempSync, openSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { QmpClient } from './qmp-client.ts'
import { FOLDER, O_PATH } from './nameless-socket.ts'
import type { QemuUser } from './spawner.ts'

const PREFIX = 'mycelium-screen-'
const SOCKET = 's'
/** A directory of this age belongs to a process that was killed while it waited for QEMU. */
const STALE_MS = 60_000

/**
 * Returns a descriptor through which this process can connect, and which the caller must close.
 * The VNC server accepts no inherited socket, so the socket has a name during one QMP command, in a
 * directory that only QEMU's user may enter.
 */
export async function listenForViewers(qmp: QmpClient, user?: QemuUser): Promise<number> {
  removeStale()
  const folder = mkdtempSync(join(FOLDER, PREFIX))
  const path = join(folder, SOCKET)
  try {
    if (user) {
      chownSync(folder, -1, user.gid)
      chmodSync(folder, 0o1730)
    }
    await qmp.execute('display-update', { type: 'vnc', addresses: [{ type: 'unix', path }] })
    // A compromised QEMU must not lead viewers to another socket by a link.
    const fd = openSync(path, O_PATH | constants.O_NOFOLLOW)
    const found = fstatSync(fd)
    if (found.isSocket() && found.uid === (user?.uid ?? process.geteuid?.())) return fd
    closeSync(fd)
    throw new Error(`${path} is not a socket of QEMU`)
  } finally {
    remove(folder)
  }
}

function removeStale(): void {
  for (const name of readdirSync(FOLDER).filter((one) => one.startsWith(PREFIX))) {
    try {
      const found = lstatSync(join(FOLDER, name))
      const isOwn = found.isDirectory() && found.uid === process.geteuid?.()
      if (isOwn && Date.now() - found.mtimeMs > STALE_MS) remove(join(FOLDER, name))
    } catch {
      // Another process has removed it.
    }
  }
}

/** This does not recurse, because another user can write to the directory. */
function remove(folder: string): void {
  rmSync(join(folder, SOCKET), { force: true })
  rmdirSync(folder)
}
