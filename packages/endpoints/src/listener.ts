import { once } from 'node:events'
import { chmod, lstat, mkdtemp, rename, rm, unlink } from 'node:fs/promises'
import type { AddressInfo, Server } from 'node:net'
import { dirname, join } from 'node:path'
import { getSystemErrorMessage } from 'node:util'
import { isAnswering } from '@mycelium/interface/net'
import type { EndpointAddress } from './endpoint-config.ts'
import { EndpointListenError } from './errors.ts'

/** Linux's `sun_path` has 108 bytes including the final zero. Longer paths are cut silently. */
const SOCKET_PATH_BYTES_MAX = 107

/** The socket path is already in use. */
class TakenError extends Error {}

/** Listens, and returns the address with the actual port. Rejects with `ERR_ENDPOINTS_LISTEN`. */
export async function listenOn(server: Server, address: EndpointAddress): Promise<EndpointAddress> {
  const name = nameOf(address)
  try {
    if ('path' in address) {
      await listenPrivately(server, address.path)
      return address
    }
    await once(server.listen(address), 'listening')
    const { port } = server.address() as AddressInfo
    return { host: address.host, port }
  } catch (error) {
    server.close()
    const { code, errno, message } = error as NodeJS.ErrnoException
    // The system's own message would name our temporary files.
    const why = errno === undefined ? message : getSystemErrorMessage(errno)
    const isInUse = code === 'EADDRINUSE' || error instanceof TakenError
    throw new EndpointListenError(name, why, { cause: error, isInUse })
  }
}

/** Removes a Unix socket's file. The server cannot, because the file was renamed after binding. */
export async function removeSocket(address: EndpointAddress): Promise<void> {
  if ('path' in address) await rm(address.path, { force: true })
}

function nameOf(address: EndpointAddress): string {
  return 'path' in address ? address.path : `${address.host}:${address.port}`
}

/** Listens on a Unix socket that is private from the start: it is renamed after its mode is set. */
async function listenPrivately(server: Server, path: string): Promise<void> {
  if (Buffer.byteLength(path) > SOCKET_PATH_BYTES_MAX) {
    throw new Error(`a socket's path has at most ${SOCKET_PATH_BYTES_MAX} bytes`)
  }
  await checkUnused(path)
  const folder = await mkdtemp(join(dirname(path), '.')) // mode 0700
  try {
    const first = join(folder, 's')
    await once(server.listen({ path: first }), 'listening')
    await chmod(first, 0o600)
    await rename(first, path)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Removes a stale socket at the path, and throws if anything else is there. */
async function checkUnused(path: string): Promise<void> {
  try {
    if (!(await lstat(path)).isSocket())
      throw new TakenError('a file that is not a socket has this name')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
    throw error
  }
  if (await isAnswering(path)) throw new TakenError('another process listens there')
  await unlink(path)
}
