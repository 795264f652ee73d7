/** Parses resolv.conf(5). */

/** The C library uses no more servers than this. */
const SERVERS_MAX = 3

/** Returns the IPv4 and IPv6 addresses of the name servers, in order. */
export function nameServersIn(resolvConf: string): readonly string[] {
  const servers = resolvConf.split('\n').flatMap((line) => {
    const [, address] = /^nameserver[ \t]+([\d.]+|[\da-f:]+(?:%[\w.-]+)?)[ \t]*$/i.exec(line) ?? []
    return address ?? []
  })
  // Without a `nameserver` line, the local machine is the server.
  return servers.length === 0 ? ['127.0.0.1'] : servers.slice(0, SERVERS_MAX)
}
