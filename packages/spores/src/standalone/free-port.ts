/** Gives a member whose `listen` has the port 0 a free port. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { retry } from '@mycelium/interface/system'
import { parseAddress, resolveStoreConfig } from './store-config.ts'
import { ownerOf } from './store-directory.ts'
import type { Store, StoreOptions } from './store-types.ts'

/** Another process may take a port between its choice and the member's listening. */
const TRIES_MAX = 5

/**
 * Calls `open`, with a real port in place of 0. The address is a member's identity, so a directory
 * that has a replica keeps the port of its first start.
 *
 * @throws {TypeError} if the port is 0 and the store has other members, who could not know it
 */
export async function openOnPort(
  options: StoreOptions,
  open: (options: StoreOptions) => Promise<Store>,
): Promise<Store> {
  const { listen, members, address } = options ?? {}
  if (typeof listen !== 'string' || !listen.endsWith(':0')) return await open(options)
  if (members?.length !== 1 || members[0] !== listen || (address ?? listen) !== listen) {
    throw new TypeError(`listen must be the only one of members if its port is 0, got ${listen}`)
  }
  const start = listen.slice(0, -1)
  const at = (own: string): StoreOptions => ({
    ...options,
    listen: own,
    address: own,
    members: [own],
  })
  const owner = await ownerOf(resolveStoreConfig(at(`${start}1`)).directory)
  if (owner?.startsWith(start)) return await open(at(owner))
  const { host } = parseAddress('listen', `${start}1`)
  const isTransient = (error: unknown): boolean =>
    (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
  return await retry({ isTransient, triesMax: TRIES_MAX }, async () =>
    open(at(`${start}${await findFreePort(host)}`)),
  )
}

async function findFreePort(host: string): Promise<number> {
  const server = createServer((socket) => socket.destroy())
  await once(server.listen(0, host), 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
