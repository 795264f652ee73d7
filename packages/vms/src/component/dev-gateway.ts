/** The way from this machine to the VMs of a dev network. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { NotReadyError } from '@mycelium/component'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { freeNetworks, routesIn } from '../core/free-networks.ts'
import { formatIpv4Interface, type Ipv4Interface } from '../core/ipv4.ts'

export interface DevGateway extends AsyncDisposable {
  /** Of this machine among the VMs, as `10.78.0.1/24`. */
  readonly address: string
}

/**
 * Takes a network that this machine does not reach yet, until it is disposed of. No other dev
 * network gets it meanwhile, whoever started that.
 *
 * Rejects `ERR_NODE_NOT_READY` if there is none.
 *
 * @param before - what the same dev network had when it ran last: its VMs are there
 */
export async function takeDevGateway(before?: string): Promise<DevGateway> {
  const free = freeNetworksHere().map(formatIpv4Interface)
  const isAgain = (address: string): boolean => address === before
  for (const address of free.toSorted((a, b) => Number(isAgain(b)) - Number(isAgain(a)))) {
    const claim = await claimOf(address)
    if (claim !== undefined) return { address, [Symbol.asyncDispose]: claim }
  }
  throw new NotReadyError('this machine reaches all networks that VMs could be in', {
    fix: 'choose one with --gateway, as 10.77.0.1/24',
  })
}

/** Those that this machine does not reach yet, the best first. */
export function freeNetworksHere(length?: number): readonly Ipv4Interface[] {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => {
    return addresses.flatMap(({ cidr }) => {
      const [address = '', prefixLength = ''] = (cidr ?? '').split('/')
      const host = parseIpv4(address)
      return host === undefined ? [] : [{ host, prefixLength: Number(prefixLength) }]
    })
  })
  const routes = routesIn(readFileSync('/proc/net/route', 'latin1'))
  return freeNetworks([...own, ...routes], length)
}

/**
 * An interface shows that a network is taken, but only soon, and there is none without root. So
 * this is a socket in the abstract namespace (unix(7)): one for all users and as far as interfaces
 * are seen, and gone with its process.
 *
 * @returns gives it back; nothing: somebody has it
 */
export async function claimOf(address: string): Promise<(() => Promise<void>) | undefined> {
  const server = createServer((socket) => socket.destroy())
  const { promise: listens, resolve, reject } = Promise.withResolvers<boolean>()
  server.once('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EADDRINUSE') resolve(false)
    else reject(error)
  })
  server.listen(`\0mycelium-dev-gateway/${address}`, () => resolve(true))
  if (!(await listens)) return undefined
  server.unref()
  return async () => {
    await new Promise<void>((closed) => server.close(() => closed()))
  }
}
