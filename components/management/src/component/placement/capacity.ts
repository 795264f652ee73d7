/** Finds out which machines, zones and sites the network could lose. Pure. */
import type { Forecast, MachineUsage, Shortfall, SiteDistance } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'

/** The effect of losing one machine, zone or site. It is harmless without shortfalls. */
export interface Scenario {
  /** A single machine has neither a zone nor a site here. */
  readonly zone?: string | undefined
  readonly site?: string | undefined
  readonly nodes: readonly NodeId[]
  /** The gravest first. */
  readonly shortfalls: readonly Shortfall[]
}

const SEVERITIES: readonly Shortfall['severity'][] = ['blocked', 'stopped', 'weakened']

/**
 * Takes away each machine, each zone and each site. A zone that has all machines is left out, since
 * nothing could remain.
 *
 * @param absent - further machines that are missing in every case
 * @param siteOf - the site of each machine, if there are several
 */
export function assessCapacity(
  machines: readonly NodeId[],
  forecasts: readonly Forecast[],
  absent: readonly NodeId[] = [],
  siteOf: ReadonlyMap<string, string> = new Map(),
): readonly Scenario[] {
  const without = (nodes: readonly NodeId[]): Scenario => {
    const gone = new Set([...nodes, ...absent])
    const all = forecasts.flatMap((forecast) => forecast.without(gone))
    // What the replacements would lack does not matter if none can be made.
    const isBlocked = all.some(({ severity }) => severity === 'blocked')
    const told = SEVERITIES.filter((severity) => !isBlocked || severity !== 'weakened')
    return { nodes, shortfalls: told.flatMap((kind) => all.filter((one) => one.severity === kind)) }
  }
  const zoneOf = new Map(forecasts.flatMap(({ zones = [] }) => [...zones]))
  const zones = [...new Set(machines.flatMap((node) => zoneOf.get(node) ?? []))]
    .sort()
    .map((zone) => ({ zone, nodes: machines.filter((node) => zoneOf.get(node) === zone) }))
    .filter(({ nodes }) => nodes.length < machines.length)
  const sites = [...new Set(machines.flatMap((node) => siteOf.get(node) ?? []))].sort()
  const inSite = (site: string): NodeId[] => machines.filter((node) => siteOf.get(node) === site)
  return [
    ...machines.map((node) => without([node])),
    ...zones.map(({ zone, nodes }) => ({ zone, ...without(nodes) })),
    ...sites.map((site) => ({ site, ...without(inSite(site)) })),
  ]
}

/** Returns the sentences for people: a summary, and one for each shortfall. */
export function describeCapacity(scenarios: readonly Scenario[]): string[] {
  const machines = scenarios.filter(({ zone, site }) => (zone ?? site) === undefined)
  const zones = scenarios.filter(({ zone }) => zone !== undefined)
  const sites = scenarios.filter(({ site }) => site !== undefined)
  const shortfalls = (among: readonly Scenario[]): string[] =>
    among.flatMap((one) =>
      one.shortfalls.map(({ message }) => `Without ${nameOf(one)}, ${message}.`),
    )
  return [
    summaryOf('machine', machines),
    ...shortfalls(machines),
    ...(zones.length > 0 ? [summaryOf('zone', zones), ...shortfalls(zones)] : []),
    ...(sites.length > 0 ? [summaryOf('site', sites), ...shortfalls(sites)] : []),
  ]
}

export function describeDistance({ sites: [one, other], roundTripMs }: SiteDistance): string {
  return `A round trip between the sites ${one} and ${other} takes ${roundTripMs} ms.`
}

/** Returns a sentence on what the guests of a machine reserve and use. */
export function describeUsage(usage: MachineUsage): string {
  const { node, memoryMebibytes, reservedMebibytes, usedMebibytes, cpuPercent } = usage
  const used = usedMebibytes === undefined ? '' : ` and use ${usedMebibytes} MiB`
  const { othersMebibytes, freeMebibytes } = usage
  const others = othersMebibytes === undefined ? '' : ` Other programs use ${othersMebibytes} MiB.`
  const free = freeMebibytes === undefined ? '' : ` New guests may reserve ${freeMebibytes} MiB.`
  const cpu = cpuPercent === undefined ? '' : ` Its CPUs are ${cpuPercent} % busy.`
  const room = usage.isShort ? ' It is short of memory, and takes no new guests.' : free
  const reserved = `${reservedMebibytes} of ${memoryMebibytes} MiB`
  return `On ${node}, guests reserve ${reserved}${used}.${others}${room}${cpu}`
}

/** Returns true if everything goes on, even if with less protection. */
export function isSurvived({ shortfalls }: Scenario): boolean {
  return shortfalls.every(({ severity }) => severity === 'weakened')
}

function nameOf({ zone, site, nodes }: Scenario): string {
  if (site !== undefined) return `the site ${site}`
  return zone === undefined ? nodes.join() : `the zone ${zone}`
}

function summaryOf(noun: string, scenarios: readonly Scenario[]): string {
  const needed = scenarios.filter((one) => !isSurvived(one))
  if (scenarios.every(({ shortfalls }) => shortfalls.length === 0))
    return `Any one ${noun} may fail, and the others can carry all its work.`
  if (needed.length === 0) return `Any one ${noun} may fail, but some protection is then missing.`
  if (needed.length === scenarios.length) return `No ${noun} may fail.`
  return `Any one ${noun} may fail, except ${needed.map(nameOf).join(', ')}.`
}
