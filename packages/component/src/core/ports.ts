/** The one list of the ports on which a node accepts connections from other machines. */

/**
 * The default of each setting that names ports. IANA has assigned none of them but 2222. The range
 * lies below Linux's ephemeral ports, and has two ports for each of 100 guests.
 */
export const DEFAULT_PORTS = {
  accessPort: 7_750,
  pagePort: 7_751,
  listen: 7_752,
  linksPort: 7_755,
  volumePort: 7_756,
  portRange: '17800-17999',
  sshPort: 2_222,
} as const

/** A firewall opens these with one rule. No default is 7753 or 7754, because bridges use them. */
const BLOCK = { first: DEFAULT_PORTS.accessPort, last: DEFAULT_PORTS.volumePort }
const MDNS_PORT = 5_353
/** The most ports of `portRange`. A listener may have to try each. */
export const RANGE_PORTS_MAX = 2_000

/** The settings that name TCP ports, and whether other members or only users connect to them. */
const SETTINGS = {
  listen: 'members',
  linksPort: 'members',
  volumePort: 'members',
  portRange: 'members',
  webSocketPort: 'members',
  accessPort: 'users',
  pagePort: 'users',
  sshPort: 'users',
} as const

/** Consecutive ports of one protocol, including both ends. */
export interface Ports {
  readonly protocol: 'tcp' | 'udp'
  readonly first: number
  readonly last: number
}

/** The TCP ports that one setting names. */
export interface PortUse extends Ports {
  readonly setting: string
  readonly usedBy: 'members' | 'users'
}

/** Parses `FIRST-LAST` or a single port. Returns undefined for 0, and for what is no range. */
export function parsePortRange(value: unknown): Omit<Ports, 'protocol'> | undefined {
  const [, from, to = from] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(String(value)) ?? []
  const [first, last] = [Number(from), Number(to)]
  return first > 0 && first <= last && last <= 65_535 ? { first, last } : undefined
}

/** Returns the ports of `listen` that stay the same, and that other machines can reach. */
function fixedPortsIn(listen: readonly string[]): number[] {
  return listen
    .filter((address) => !/^\/(?:ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/.test(address))
    .flatMap((address) => /\/tcp\/([1-9]\d*)/.exec(address)?.[1] ?? [])
    .map(Number)
}

type PortConfig = { readonly listen: readonly string[] } & Readonly<Record<string, unknown>>

/**
 * Returns the defaults that depend on other settings. A node on loopback or on port 0 has no use
 * for a firewall's list, and often shares its machine with other nodes, so it picks free ports. A
 * default also gives way to another setting that names its port, as earlier releases allowed.
 */
export function portDefaultsFor(config: PortConfig): Readonly<Record<string, number>> {
  const uses = portUsesOf(config)
  if (uses.length === 0) return { linksPort: 0, volumePort: 0, portRange: 0 }
  // The ports of `listen` are bound first, so a listener that wants one falls back with a finding.
  const others = uses.filter(({ setting }) => setting !== 'listen')
  const named = (['linksPort', 'volumePort'] as const).filter((key) => {
    const port = DEFAULT_PORTS[key]
    return others.some(
      ({ setting, first, last }) => setting !== key && first <= port && port <= last,
    )
  })
  return Object.fromEntries(named.map((key) => [key, 0]))
}

/** Lists the fixed TCP ports of a configuration. It has none if `listen` has none. */
export function portUsesOf(config: PortConfig): PortUse[] {
  const listen = [...new Set(fixedPortsIn(config.listen))]
  if (listen.length === 0) return []
  return Object.entries(SETTINGS).flatMap(([setting, usedBy]) =>
    (setting === 'listen' ? listen : [config[setting]])
      .flatMap((value) => parsePortRange(value) ?? [])
      .map((range) => ({ setting, usedBy, protocol: 'tcp', ...range })),
  )
}

/** Returns what a firewall has to open for these uses and for mDNS, in few rules. */
export function firewallPortsOf(uses: readonly PortUse[]): Ports[] {
  if (uses.length === 0) return []
  const rules = new Map<string, Ports>()
  for (const use of uses) {
    const { first, last } = use.first >= BLOCK.first && use.last <= BLOCK.last ? BLOCK : use
    rules.set(`${first}-${last}`, { protocol: 'tcp', first, last })
  }
  return [...rules.values(), { protocol: 'udp', first: MDNS_PORT, last: MDNS_PORT }]
}

/** Formats ports as `2222/tcp` or `7750-7756/tcp`. */
export function formatPorts({ protocol, first, last }: Ports, dash = '-'): string {
  return `${first}${first === last ? '' : `${dash}${last}`}/${protocol}`
}
