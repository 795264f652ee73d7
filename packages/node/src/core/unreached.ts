/** Tells where members do not answer, since a closed port looks like a machine that is off. */

/** The most members that get a line. */
const LINES_MAX = 5

interface Member {
  readonly node: string
  readonly state: string
  readonly addresses?: readonly string[] | undefined
}

/** Returns a line for each member that is not connected, with its advertised addresses. */
export function unreachedLines(members: readonly Member[]): string[] {
  const lines = members.flatMap(({ node, state, addresses = [] }) => {
    const sockets = state === 'away' ? addresses.flatMap(socketOf) : []
    return sockets.length === 0 ? [] : `no connection to ${node} at ${sockets.join(' or ')}`
  })
  return lines.slice(0, LINES_MAX)
}

/** Returns `HOST:PORT` for a multiaddr, unless it is that of a relay or of loopback. */
function socketOf(address: string): string[] {
  const [, host, port] = /^\/\w+\/([\w.:-]+)\/tcp\/(\d+)(?:\/p2p\/\w+)?$/.exec(address) ?? []
  if (host === undefined || host === '::1' || host.startsWith('127.')) return []
  return [`${host.includes(':') ? `[${host}]` : host}:${port}`]
}
