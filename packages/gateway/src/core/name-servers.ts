/** Parses resolv.conf(5). */

/** The C library uses no more servers than this. */
const SERVERS_MAX = 3
/** Each search domain costs a query. Older C libraries have the same limit. */
const DOMAINS_MAX = 6

/** Returns the IPv4 and IPv6 addresses of the name servers, in order. */
export function nameServersIn(resolvConf: string): readonly string[] {
  const servers = resolvConf.split('\n').flatMap((line) => {
    const [, address] = /^nameserver[ \t]+([\d.]+|[\da-f:]+(?:%[\w.-]+)?)(?:\s|$)/i.exec(line) ?? []
    return address ?? []
  })
  // Without a `nameserver` line, the local machine is the server.
  return servers.length === 0 ? ['127.0.0.1'] : servers.slice(0, SERVERS_MAX)
}

/** Returns the search domains, in order. The last `search` or `domain` line counts. */
export function searchDomainsIn(resolvConf: string): readonly string[] {
  const line = resolvConf.match(/(?<=^(?:search|domain)[ \t])[^#;\n]*/gm)?.at(-1) ?? ''
  return line
    .split(/\s+/)
    .map((domain) => domain.replace(/\.$/, ''))
    .filter((domain) => /^[\w-]{1,63}(?:\.[\w-]{1,63})*$/.test(domain))
    .slice(0, DOMAINS_MAX)
}
