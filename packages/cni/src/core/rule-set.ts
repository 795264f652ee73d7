/** The table of nftables, as nft(8) reads it. Nothing but numbers goes into it from outside. */
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { CABLE_PREFIX, NETWORK_NAME } from '../constants.ts'
import { type Attachment, cableOf } from './attachment.ts'
import { formatRange, type Range } from './ipv4.ts'
import type { Allowance, Isolation } from './policies.ts'

const TABLE = `table inet ${NETWORK_NAME}`
const CLOSING = `${TABLE}-closed`
const TUNNEL = `"${NETWORK_NAME}"`
const CABLES = `"${CABLE_PREFIX}*"`
/** The TAP interfaces of gateways, and the tunnel. */
const TAPS = '"mycelium*"'
const BOUNDARY = `${TABLE}-boundary`
/** Above the ports that Linux gives to sockets by default, which end at 60999. */
const MASQUERADE_PORTS = '61000-65535'
/** A gateway gives its own machine a guest's packets as local ones, from the published address. */
const FROM_PUBLISHED = 'meta nfproto ipv4 fib saddr type != local'
const FROM_OUTSIDE = `iifname != ${CABLES} iifname != { "lo", ${TUNNEL} }`

/** Whether it is there or not. */
const deleting = (table: string): string => `${table}\ndelete ${table}\n`
export const NO_RULES: string = [TABLE, CLOSING, BOUNDARY].map(deleting).join('')

const block = (head: string, lines: readonly string[]): string =>
  `${head} {\n${lines.map((line) => `${line}\n`).join('')}}`
const hooked = (name: string, hook: string, lines: readonly string[]): string =>
  block(`chain ${name}`, [`type ${hook};`, ...lines])
const elements = (all: readonly string[]): string[] =>
  all.length === 0 ? [] : [`elements = { ${all.join(', ')} }`]
const span = ([first, last]: Range, format: (end: number) => string): string =>
  first === last ? format(first) : `${format(first)}-${format(last)}`

/** One transaction, which replaces the table. */
export function renderRules(
  clusterRange: Range,
  attachments: readonly Attachment[],
  isolations: readonly Isolation[],
): string {
  const cluster = formatRange(clusterRange)
  const cables = attachments.map((one) => `"${cableOf(one)}" . ${formatIpv4(one.address)}`)
  return `${deleting(TABLE)}${block(TABLE, [
    block('set cables', ['type ifname . ipv4_addr', ...elements(cables)]),
    // Policies go by addresses: nobody may use another's.
    hooked('sources', 'filter hook prerouting priority -300', [
      'iifname . ip saddr @cables accept',
      `iifname ${CABLES} drop`,
      `${FROM_OUTSIDE} ip saddr ${cluster} drop`,
    ]),
    ...policyParts(isolations),
    // Services have been resolved by now, and no source is masked yet.
    hooked('forwarding', 'filter hook forward priority 0', [
      `ip saddr ${cluster} tcp flags & syn == syn tcp option maxseg size set rt mtu`,
      'ct state established,related accept',
      // It would not be masked.
      `ip saddr ${cluster} ct state invalid drop`,
      'ip saddr vmap @egress',
      'ip daddr vmap @ingress',
    ]),
    ...natParts(cluster, attachments),
  ])}\n`
}

/**
 * The same for the table that keeps the outside from TCP ports, whether policies are known or not.
 *
 * @param gateways - of all machines: a service may lead through this one to another's port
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

export interface Boundary {
  readonly clusterRange: Range
  readonly serviceRange: Range | undefined
  /** The group of the processes that make connections for guests. */
  readonly passtGid: number
  /** The machine did not forward before it had pods. */
  readonly isForwardingForPodsOnly: boolean
}

/** The same for the table that keeps the outside and guests from pods and services. */
export function renderBoundary(boundary: Boundary): string {
  const cluster = formatRange(boundary.clusterRange)
  const services = boundary.serviceRange ? [formatRange(boundary.serviceRange)] : []
  const passt = `meta skgid ${boundary.passtGid} ct direction original`
  return `${deleting(BOUNDARY)}${block(BOUNDARY, [
    // Before services are resolved. Host ports and node ports have other addresses.
    hooked(
      'arriving',
      'filter hook prerouting priority -300',
      [cluster, ...services].map((range) => `${FROM_OUTSIDE} ip daddr ${range} drop`),
    ),
    // After they are resolved. Policies do not judge what the machine itself sends.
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

/** Pods do not make the machine a router, least of all to its VMs. */
function transitChain(): string {
  return hooked('transit', 'filter hook forward priority 0', [
    'ct state established,related accept',
    ...[CABLES, TUNNEL].flatMap((name) => [`iifname ${name} accept`, `oifname ${name} accept`]),
    // Somebody has published that port, as kube-proxy and Docker do.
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
        `ip ${end} ${formatIpv4(one.address)} return`, // itself, by a service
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

function natParts(cluster: string, attachments: readonly Attachment[]): string[] {
  const published = attachments.filter(({ hostPorts }) => hostPorts.length > 0)
  const leaving = `ip saddr ${cluster} ip daddr != ${cluster} oifname != ${TUNNEL}`
  const masking = hooked('masking', 'nat hook postrouting priority 110', [
    // A guest's firewall knows the sockets of its gateway by their ports: a pod must not get one.
    `${leaving} oifname ${TAPS} meta l4proto udp masquerade to :${MASQUERADE_PORTS}`,
    `${leaving} masquerade`,
    // The other machine takes only sources that it knows to be here.
    `ip saddr != ${cluster} oifname ${TUNNEL} masquerade`,
    ...published
      .map(({ address }) => formatIpv4(address))
      .map((pod) => `ip saddr ${pod} ip daddr ${pod} masquerade`),
  ])
  if (published.length === 0) return [masking]
  // The latest first: the sandbox before it may not have been deleted yet.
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

/** The smallest tables that need an option of the kernel, each after those that it rests on. */
export const KERNEL_PROBES: readonly (readonly [option: string, rules: string])[] = Object.entries({
  NF_TABLES_INET: hooked('probe', 'filter hook forward priority 0', []),
  NFT_CT: hooked('probe', 'filter hook forward priority 0', ['ct state new']),
  NFT_NAT: hooked('probe', 'nat hook prerouting priority 0', ['dnat ip to 192.0.2.1']),
  NFT_MASQ: hooked('probe', 'nat hook postrouting priority 0', ['masquerade']),
  NFT_FIB_INET: hooked('probe', 'filter hook prerouting priority 0', ['fib daddr type local']),
}).map(([option, chain]) => [`CONFIG_${option}`, `${block(`${TABLE}-probe`, [chain])}\n`])
