/** The sites and trust domains of machines, as placement sees them. Pure. */

/** The starts of the labels that name a machine's site and its trust domain. */
export const SITE_LABEL = 'site-'
export const TRUST_LABEL = 'trust-'

/** Where the machines are. A site is a place that may be lost as a whole, such as a building. */
export interface Sites {
  /** The site of each machine, by id. It is empty unless there are at least two sites. */
  readonly byNode: ReadonlyMap<string, string>
  /** The pairs of sites between which a round trip has been measured. */
  readonly distances: readonly SiteDistance[]
  /** True if the owner asks the network to survive the loss of any one site. */
  readonly isLossSurvived: boolean
}

export interface SiteDistance {
  readonly sites: readonly [string, string]
  /** The shortest round trip between any two of their machines. */
  readonly roundTripMs: number
}

/** Returns what follows the prefix in the first label that has it. */
export function labelValue(prefix: string, labels: readonly string[] = []): string | undefined {
  return labels.find((label) => label.startsWith(prefix))?.slice(prefix.length)
}

/** Returns a node's trust domain. Without a label, the node is a domain of its own. */
export function trustDomainOf(node: string, labels: readonly string[] | undefined): string {
  return labelValue(TRUST_LABEL, labels) ?? node
}

/**
 * Says what it costs that copies are in several sites, or returns undefined if they are in one.
 *
 * @param nodes - the nodes with copies. The one that waits for the others is the first.
 * @param what - the subject of "waits", such as `each write`
 */
export function describeSiteDelay(
  sites: Sites | undefined,
  nodes: readonly string[],
  what: string,
): string | undefined {
  const [own, ...others] = new Set(nodes.flatMap((node) => sites?.byNode.get(node) ?? []))
  if (sites === undefined || own === undefined || others.length === 0) return undefined
  const msTo = (other: string): number | undefined =>
    sites.distances.find((one) => one.sites.includes(own) && one.sites.includes(other))?.roundTripMs
  const unknown = others.find((other) => msTo(other) === undefined)
  if (unknown !== undefined)
    return `${what} waits for a round trip from the site ${own} to ${unknown}, not measured yet`
  const farthest = others.reduce((one, other) => (msTo(other)! > msTo(one)! ? other : one))
  const trip = `the round trip from the site ${own} to ${farthest}`
  return `${what} waits at least ${msTo(farthest)} ms longer, ${trip}`
}
