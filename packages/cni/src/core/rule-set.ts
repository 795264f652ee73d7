/** Renders the nftables rule sets in nft(8) syntax. Only numbers come from outside input. */
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { VETH_PREFIX, NETWORK_NAME } from '../constants.ts'
import { type Attachment, vethOf } from './attachment.ts'
import { formatRange, type Range } from './ipv4.ts'
import type { Allowance, Isolation } from './policies.ts'

const TABLE = `table inet ${NETWORK_NAME}`
const CLOSING = `${TABLE}-closed`
const TUNNEL = `"${NETWORK_NAME}"`
const VETHS = `"${VETH_PREFIX}*"`
/** Matches the TAP interfaces of VM gateways, and the tunnel. */
const TAPS = '"mycelium*"'
const BOUNDARY = `${TABLE}-boundary`
/** These lie above Linux's default ephemeral ports, which end at 60999. */
const MASQUERADE_PORTS = '61000-65535'
/** Matches guest packets that a gateway injects as local traffic from the published address. */
const FROM_PUBLISHED = 'meta nfproto ipv4 fib saddr type != local'
const FROM_OUTSIDE = `iifname != ${VETHS} iifname != { "lo", ${TUNNEL} }`

/** Deletes a table, whether or not it exists. */
const deleting = (table: string): string => `${table}\ndelete ${table}\n`
/** A rule set that removes all tables of the pod network. */
export const NO_RULES: string = [TABLE, CLOSING, BOUNDARY].map(deleting).join('')

const block = (head: string, lines: readonly string[]): string =>
  `${head} {\n${lines.map((line) => `${line}\n`).join('')}}`
const hooked = (name: string, hook: string, lines: readonly string[]): string =>
  block(`chain ${name}`, [`type ${hook};`, ...lines])
const elements = (all: readonly string[]): string[] =>
  all.length === 0 ? [] : [`elements = { ${all.join(', ')} }`]
const span = ([first, last]: Range, format: (end: number) => string): string =>
  first === last ? format(first) : `${format(first)}-${format(last)}`

/** An address and a TCP port that lead this machine's pods to a local server. */
export interface Redirect {
  readonly address: number
  readonly port: number
  readonly localAddress: number
  readonly localPort: number
}

/** Renders the main table (anti-spoofing, policies, NAT) as one transaction that replaces it. */
export function renderRules(
  clusterRange: Range,
  attachments: readonly Attachment[],
  isolations: readonly Isolation[],
  redirects: readonly Redirect[] = [],
): string {
  const cluster = formatRange(clusterRange)
  const veths = attachments.map((one) => `"${vethOf(one)}" . ${formatIpv4(one.address)}`)
  return `${deleting(TABLE)}${block(TABLE, [
    block('set cables', ['type ifname . ipv4_addr', ...elements(veths)]),
    // Policies match on addresses, so spoofed sources must be dropped.
    hooked('sources', 'filter hook prerouting priority -300', [
      'iifname . ip saddr @cables accept',
      `iifname ${VETHS} drop`,
      `${FROM_OUTSIDE} ip saddr ${cluster} drop`,
    ]),
    ...policyParts(isolations),
    // At this hook, service DNAT is done and no source is masqueraded yet.
    hooked('forwarding', 'filter hook forward priority 0', [
      `ip saddr ${cluster} tcp flags & syn == syn tcp option maxseg size set rt mtu`,
      'ct state established,related accept',
      // An invalid packet would leave without being masqueraded.
      `ip saddr ${cluster} ct state invalid drop`,
      'ip saddr vmap @egress',
      'ip daddr vmap @ingress',
    ]),
    ...natParts(cluster, attachments),
    ...redirectParts(redirects),
  ])}\n`
}

/**
 * Renders the table that closes TCP ports to the outside, whether or not policies are known.
 *
 * @param gateways - those of all machines, since a service may route through this machine to
 * another's port
 */
export function renderClosing(ports: readonly number[], gateways: readonly number[]): string {
  if (ports.length === 0) return deleting(CLOSING)
  const closed = `tcp dport { ${ports.join(', ')} }`
  const toPorts = `${FROM_OUTSIDE} ${closed}`
  return `${deleting(CLOSING)}${block(CLOSING, [
    block('set gateways', ['type ipv4_addr', ...elements(gateways.map(formatIpv4))]),
    hooked('own', 'filter hook input priority 0', [
      `${toPorts} drop`,
      `iifname "lo" ${closed} ${FROM_PUBLISHED} drop`,
    ]),
    hooked('beyond', 'filter hook forward priority 0', [`${toPorts} ip daddr @gateways drop`]),
  ])}\n`
}

/** The input of {@link renderBoundary}. */
export interface Boundary {
  readonly clusterRange: Range
  readonly serviceRange: Range | undefined
  /** The group id of the passt processes, which open connections for VM guests. */
  readonly passtGid: number
  /** True if IP forwarding was off before the pod network turned it on. */
  readonly isForwardingForPodsOnly: boolean
}

/** Renders the table that keeps outside hosts and VM guests away from pods and services. */
export function renderBoundary(boundary: Boundary): string {
  const cluster = formatRange(boundary.clusterRange)
  const services = boundary.serviceRange ? [formatRange(boundary.serviceRange)] : []
  const passt = `meta skgid ${boundary.passtGid} ct direction original`
  return `${deleting(BOUNDARY)}${block(BOUNDARY, [
    // This runs before service DNAT. Host ports and node ports use other addresses.
    hooked(
      'arriving',
      'filter hook prerouting priority -300',
      [cluster, ...services].map((range) => `${FROM_OUTSIDE} ip daddr ${range} drop`),
    ),
    // This runs after service DNAT. Policies do not apply to what the machine itself sends.
    hooked('guests', 'filter hook output priority 0', [
      `${passt} oifname "lo" drop`,
      ...[passt, `ct state new ${FROM_PUBLISHED}`].flatMap((guest) => [
        `${guest} ip daddr ${cluster} drop`,
        ...services.map((range) => `${guest} ct original ip daddr ${range} drop`),
      ]),
    ]),
    ...(boundary.isForwardingForPodsOnly ? [transitChain()] : []),
  ])}\n`
}

/** Keeps the forwarding that pods need from making the machine a router, above all to its VMs. */
function transitChain(): string {
  return hooked('transit', 'filter hook forward priority 0', [
    'ct state established,related accept',
    ...[VETHS, TUNNEL].flatMap((name) => [`iifname ${name} accept`, `oifname ${name} accept`]),
    // Another program, such as kube-proxy or Docker, has published this port.
    'ct status dnat accept',
    // Docker or libvirt may have started later, and br_netfilter shows bridged frames here.
    `meta iifkind "bridge" oifname != ${TAPS} accept`,
    'meta nfproto ipv4 drop', // IPv6 has a sysctl of its own
  ])
}

function policyParts(isolations: readonly Isolation[]): string[] {
  const sets = new Map<string, string>()
  const ruleOf = (end: string, { ranges, to }: Allowance): string => {
    const list = ranges.map((range) => span(range, formatIpv4)).join(', ')
    if (!sets.has(list)) sets.set(list, `peers${sets.size}`)
    const ports = to ? ` meta l4proto ${to.protocol} th dport ${span(to.ports, String)}` : ''
    return `ip ${end} @${sets.get(list)}${ports} return`
  }
  const parts = (['egress', 'ingress'] as const).flatMap((direction) => {
    const end = direction === 'egress' ? 'daddr' : 'saddr'
    const isolated = isolations.filter((one) => one[direction] !== undefined)
    const chains = isolated.map((one) =>
      block(`chain ${direction}${one.address}`, [
        `ip ${end} ${formatIpv4(one.address)} return`, // the pod reaches itself through a service
        ...(one[direction] ?? []).map((allowance) => ruleOf(end, allowance)),
        'drop',
      ]),
    )
    const jumps = isolated.map(({ address: at }) => `${formatIpv4(at)} : jump ${direction}${at}`)
    return [...chains, block(`map ${direction}`, ['type ipv4_addr : verdict', ...elements(jumps)])]
  })
  const setOf = ([list, name]: [string, string]): string =>
    block(`set ${name}`, ['type ipv4_addr', 'flags interval', ...elements([list])])
  return [...[...sets].map(setOf), ...parts]
}

function redirectParts(redirects: readonly Redirect[]): string[] {
  const rules = redirects.map(({ address, port, localAddress, localPort }) => {
    const to = `${formatIpv4(localAddress)}:${localPort}`
    return `iifname ${VETHS} ip daddr ${formatIpv4(address)} tcp dport ${port} dnat ip to ${to}`
  })
  return rules.length === 0 ? [] : [hooked('redirects', 'nat hook prerouting priority -101', rules)]
}

function natParts(cluster: string, attachments: readonly Attachment[]): string[] {
  const published = attachments.filter(({ hostPorts }) => hostPorts.length > 0)
  const leaving = `ip saddr ${cluster} ip daddr != ${cluster} oifname != ${TUNNEL}`
  const masking = hooked('masking', 'nat hook postrouting priority 110', [
    // A guest's firewall identifies its gateway's sockets by port, so pods must not use those.
    `${leaving} oifname ${TAPS} meta l4proto udp masquerade to :${MASQUERADE_PORTS}`,
    `${leaving} masquerade`,
    // The receiving machine accepts only sources that it knows to belong to this one.
    `ip saddr != ${cluster} oifname ${TUNNEL} masquerade`,
    ...published
      .map(({ address }) => formatIpv4(address))
      .map((pod) => `ip saddr ${pod} ip daddr ${pod} masquerade`),
  ])
  if (published.length === 0) return [masking]
  // The newest sandbox wins, since its predecessor may not have been deleted yet.
  const ports = published.toReversed().flatMap(({ address, hostPorts }) =>
    hostPorts.map(({ protocol, hostAddress, hostPort, podPort }) => {
      const at = hostAddress === 0 ? '!= 127.0.0.0/8' : formatIpv4(hostAddress)
      const to = `${formatIpv4(address)}:${podPort}`
      return `ip daddr ${at} meta l4proto ${protocol} th dport ${hostPort} dnat ip to ${to}`
    }),
  )
  const toPorts = ['fib daddr type local jump ports']
  return [
    masking,
    block('chain ports', ports),
    hooked('arriving', 'nat hook prerouting priority -100', toPorts),
    hooked('own', 'nat hook output priority -100', toPorts),
  ]
}

/** Minimal rule sets that each test one kernel option, in dependency order. */
export const KERNEL_PROBES: readonly (readonly [option: string, rules: string])[] = Object.entries({
  NF_TABLES_INET: hooked('probe', 'filter hook forward priority 0', []),
  NFT_CT: hooked('probe', 'filter hook forward priority 0', ['ct state new']),
  NFT_NAT: hooked('probe', 'nat hook prerouting priority 0', ['dnat ip to 192.0.2.1']),
  NFT_MASQ: hooked('probe', 'nat hook postrouting priority 0', ['masquerade']),
  NFT_FIB_INET: hooked('probe', 'filter hook prerouting priority 0', ['fib daddr type local']),
}).map(([option, chain]) => [`CONFIG_${option}`, `${block(`${TABLE}-probe`, [chain])}\n`])
