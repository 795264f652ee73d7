/** Derives the addresses of the HTTPS listener from its node, and groups those of clients. */

/** The most addresses that one node announces, so that a token has room for other nodes. */
const ADDRESSES_OF_NODE_MAX = 6

function hostsIn(multiaddrs: readonly string[]): string[] {
  const direct = multiaddrs.filter((one) => !one.includes('/p2p-circuit'))
  return [
    ...new Set(
      direct.flatMap((one) => /^\/(?:ip[46]|dns[46]?)\/([\w.:-]+)(?:\/|$)/.exec(one)?.[1] ?? []),
    ),
  ]
}

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1'

/** Returns the host to listen on, or undefined for all. It exposes no more than the node does. */
export function listenHostOf(listen: readonly string[]): string | undefined {
  const hosts = hostsIn(listen)
  if (hosts.includes('0.0.0.0')) return hosts.includes('::') ? undefined : '0.0.0.0'
  return hosts.find((host) => !isLoopback(host)) ?? hosts[0] ?? '127.0.0.1'
}

/** Returns what clients should try, as `HOST:PORT`. Loopback counts only if there is no other. */
export function announcedAddresses(multiaddrs: readonly string[], port: number): string[] {
  const hosts = hostsIn(multiaddrs).filter((host) => !host.startsWith('fe80:'))
  return (hosts.every(isLoopback) ? hosts : hosts.filter((host) => !isLoopback(host)))
    .slice(0, ADDRESSES_OF_NODE_MAX)
    .map((host) => `${host.includes(':') ? `[${host}]` : host}:${port}`)
}

/** Returns what counts as one client: an IPv4 address, or the /64 of an IPv6 address. */
export function sourceOf(address: string): string {
  const [host = ''] = address.split('%')
  if (!host.includes(':') || host.includes('.')) return host.replace(/^::ffff:/, '')
  const [head = [], tail = []] = host.split('::').map((part) => part.split(':').filter(Boolean))
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return [...head, ...zeros, ...tail].slice(0, 4).join(':')
}
