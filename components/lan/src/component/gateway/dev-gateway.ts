/** Chooses a subnet for the VMs of a dev network. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { NotReadyError } from '@mycelium/component'
import { ignoring } from '@mycelium/interface/errors'
import { parseIpv4 } from '@mycelium/interface/ipv4'
import { freeNetworks, routesIn } from '../../core/free-networks.ts'
import { formatIpv4Interface, type Ipv4Interface } from '../../core/ipv4.ts'

export interface DevGateway extends AsyncDisposable {
  /** This machine's address in the VM subnet, such as `10.78.0.1/24`. */
  readonly address: string
}

/**
 * Reserves a subnet to which this machine has no route yet, until it is disposed of. No other dev
 * network of any user gets it meanwhile.
 *
 * Rejects with `ERR_NODE_NOT_READY` if none is free.
 *
 * @param before - the address from this dev network's last run; it is preferred, since the VMs are
 * in its subnet
 */
export async function takeDevGateway(before?: string): Promise<DevGateway> {
  const free = freeNetworksHere().map(formatIpv4Interface)
  const isAgain = (address: string): boolean => address === before
  for (const address of free.toSorted((a, b) => Number(isAgain(b)) - Number(isAgain(a)))) {
    const claim = await claimOf(address)
    if (claim !== undefined) return { address, [Symbol.asyncDispose]: claim }
  }
  throw new NotReadyError('all default subnets for VMs are in use on this machine', {
    fix: 'choose one with --gateway, as 10.77.0.1/24',
  })
}

/** Returns the subnets to which this machine has no route yet, the best first. */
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
 * Locks a subnet on this machine. A TAP interface would show that it is in use, but only after a
 * delay and only with root. So the lock is a socket in the abstract namespace (unix(7)), which all
 * users of a network namespace share and which disappears with its process.
 *
 * @returns a function that releases the lock, or undefined if it is already held
 */
export async function claimOf(address: string): Promise<(() => Promise<void>) | undefined> {
  const server = createServer((socket) => socket.destroy())
  server.listen(`\0mycelium-dev-gateway/${address}`)
  if (!(await once(server, 'listening').catch(ignoring('EADDRINUSE')))) return undefined
  server.on('error', () => {}).unref() // A connection that is not accepted does no harm.
  return () => server[Symbol.asyncDispose]()
}
