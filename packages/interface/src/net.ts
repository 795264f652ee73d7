/**
 * Listens on TCP ports that a firewall can list, tells which addresses lead to other machines, and
 * tracks the connections that keep failing.
 *
 * @packageDocumentation
 */
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, BlockList, isIP, type Server } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { parseIpv4 } from './ipv4.ts'

export { connectPatiently, openSocket } from './connect-patiently.ts'
export {
  ConnectionFailures,
  type ConnectionFailuresDeps,
  type FailingConnection,
} from './connection-failures.ts'
export { isAnswering } from './is-answering.ts'

/** Consecutive ports, including both ends. */
export interface PortRange {
  readonly first: number
  readonly last: number
}

export interface ListenOnHostsInit {
  /** The addresses to listen on, all with one port. */
  readonly hosts: readonly string[]
  /** The ports to try, in order. 0 picks a free one. */
  readonly ports: readonly number[]
  /** Creates a server that does not listen yet. */
  readonly create: () => Server | Promise<Server>
  /** Receives each host that is left out, as on a machine without IPv6. */
  readonly skipped?: (host: string, error: unknown) => void
}

/** The result of `os.networkInterfaces()`. */
export type Interfaces = NodeJS.Dict<readonly NetworkInterfaceInfo[]>

const LOOPBACK = /^(?:127\..*|::1|localhost)$/
const WILDCARDS: Readonly<Record<number, string>> = { 4: '0.0.0.0', 6: '::' }
/** The interfaces that a node creates for its VMs and for its pods. */
const GUEST_INTERFACE = /^mycelium(?:\d+|-pods)$/

/**
 * Listens on the first of the ports that is free on all hosts, and resolves to one server for each
 * host. Rejects with the system's error if all ports are taken, or if no host can be used.
 */
export async function listenOnHosts(init: ListenOnHostsInit): Promise<Server[]> {
  // The kernel refuses an address whose wildcard has the port already.
  const hosts = init.hosts.filter((host) => {
    const wildcard = WILDCARDS[isIP(host)] ?? host
    return host === wildcard || !init.hosts.includes(wildcard)
  })
  return await atFreePort(init.ports, (port) => listenAt({ ...init, hosts }, port))
}

async function listenAt(init: ListenOnHostsInit, wanted: number): Promise<Server[]> {
  const servers: Server[] = []
  const failures = new Map<string, unknown>()
  // Otherwise `::` would also bind IPv4, where another host needs the port.
  const ipv6Only = init.hosts.length > 1
  for (const host of init.hosts) {
    const server = await init.create()
    try {
      await once(server.listen({ host, port: portOf(servers) ?? wanted, ipv6Only }), 'listening')
      servers.push(server)
    } catch (error) {
      failures.set(host, error)
      if (wanted === 0 || !isTaken(error)) continue
      for (const one of servers) one.close()
      throw error
    }
  }
  if (servers.length === 0 && failures.size > 0) throw [...failures.values()][0]
  for (const [host, error] of failures) init.skipped?.(host, error)
  return servers
}

/**
 * Makes one server listen on the first of the ports that is free. Rejects with the system's error.
 *
 * @param host - all addresses, if it is undefined
 */
export async function listenOnOne(
  server: Server,
  ports: readonly number[],
  host?: string,
): Promise<void> {
  await atFreePort(ports, (port) => once(server.listen({ host, port }), 'listening'))
}

async function atFreePort<Result>(
  ports: readonly number[],
  listen: (port: number) => Promise<Result>,
): Promise<Result> {
  for (const port of ports.slice(0, -1)) {
    try {
      return await listen(port)
    } catch (error) {
      if (!isTaken(error)) throw error
    }
  }
  return await listen(ports.at(-1) ?? 0)
}

function isTaken(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
}

/** Returns the port of the servers of {@link listenOnHosts}, while they listen. */
export function portOf([server]: readonly Server[]): number | undefined {
  return (server?.address() as AddressInfo | null | undefined)?.port
}

/**
 * Returns the ports that a listener tries: those of the range, if any, and then 0. They begin at a
 * random one, so that a new process rarely answers the probes that are meant for a dead one.
 */
export function portsToTry(range: PortRange | undefined): number[] {
  if (range === undefined) return [0]
  const length = range.last - range.first + 1
  const start = randomInt(length)
  return [...Array.from({ length }, (_, at) => range.first + ((start + at) % length)), 0]
}

/**
 * Returns a test for the addresses in the subnets of this machine's VMs and pods. Each machine
 * routes those subnets to an interface of its own, so such an address leads to no other machine.
 */
export function guestSubnetTest(
  interfaces: Interfaces = networkInterfaces(),
): (host: string) => boolean {
  const subnets = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
    GUEST_INTERFACE.test(name) ? addresses.filter(({ family }) => family === 'IPv4') : [],
  )
  const bitsOf = (text: string): number => parseIpv4(text) ?? 0
  return (host) =>
    isIP(host) === 4 &&
    subnets.some(({ address, netmask }) => !((bitsOf(address) ^ bitsOf(host)) & bitsOf(netmask)))
}

/**
 * Returns those of a peer's hosts that are worth a connection, with loopback last. It leaves out
 * the subnets of guests, and addresses that both machines have, such as that of Docker's bridge,
 * where this machine would answer on the same port. If no other remains, they are one machine.
 */
export function dialableHosts(
  hosts: readonly string[],
  interfaces: Interfaces = networkInterfaces(),
): string[] {
  const own = Object.values(interfaces).flatMap((all = []) => all.map(({ address }) => address))
  const isOfGuests = guestSubnetTest(interfaces)
  const outside = hosts.filter((host) => !LOOPBACK.test(host) && !isOfGuests(host))
  const foreign = outside.filter((host) => !own.includes(host))
  return [...(foreign.length > 0 ? foreign : outside), ...hosts.filter((one) => LOOPBACK.test(one))]
}

/**
 * Returns true if packets for this host pass a router, which may keep out connections in the other
 * direction. A DNS name counts as such a host.
 */
export function isBehindRouter(
  host: string,
  interfaces: Interfaces = networkInterfaces(),
): boolean {
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4')
  if (LOOPBACK.test(host)) return false
  const near = new BlockList()
  for (const { address, cidr } of Object.values(interfaces).flatMap((all = []) => all))
    if (cidr) near.addSubnet(address, Number(cidr.split('/')[1]), familyOf(address))
  return isIP(host) === 0 || !near.check(host, familyOf(host))
}
