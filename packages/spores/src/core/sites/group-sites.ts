/** Groups machines into sites, by their labels and the round trips between them (ADR 155). */

/**
 * Machines with a shorter round trip are in one site. Ethernet and Wi-Fi stay below it, and a path
 * through two providers seldom does.
 */
export const SAME_SITE_MS = 10

export interface SitedMachine {
  readonly node: string
  readonly name: string
  /** The site that its label names. */
  readonly label?: string | undefined
  /** The shortest round trips that it has measured, by node. */
  readonly roundTrips: ReadonlyMap<string, number>
}

export interface GroupedSites {
  /** It is empty unless there are at least two sites. */
  readonly byNode: ReadonlyMap<string, string>
  /** The shortest round trip for each pair of sites that has one. */
  readonly distances: readonly {
    readonly sites: readonly [string, string]
    readonly roundTripMs: number
  }[]
}

type Edge = readonly [one: SitedMachine, other: SitedMachine, ms: number]

/**
 * Returns the site of each machine. Machines with different labels are never in one site. Any other
 * two are apart only if a measurement says so, since a site that does not exist would promise
 * protection that does not exist. The order of the machines does not matter.
 */
export function groupSites(unsorted: readonly SitedMachine[]): GroupedSites {
  const machines = unsorted.toSorted((one, other) => (one.name < other.name ? -1 : 1))
  const edges = edgesOf(machines)
  const groups = new Groups(machines)
  for (const [one, other, ms] of edges) if (ms < SAME_SITE_MS) groups.join(one, other)
  // What nobody has measured yet, or cannot in a partial mesh, joins the first site that it may.
  const settled: SitedMachine[] = []
  const apart = new Map<SitedMachine, Set<SitedMachine>>()
  for (const [one, other] of edges.flatMap(([a, b]) => [[a, b] as const, [b, a] as const])) {
    const root = groups.rootOf(one)
    apart.set(root, (apart.get(root) ?? new Set()).add(other))
  }
  for (const root of groups.roots) {
    const far = new Set([...(apart.get(root) ?? [])].map((one) => groups.rootOf(one)))
    const home = root.label === undefined ? settled.find((one) => !far.has(one)) : undefined
    if (home) groups.join(home, root)
    else settled.push(root)
  }
  if (settled.length < 2) return { byNode: new Map(), distances: [] }
  const siteOf = (machine: SitedMachine): string => {
    const { label, name } = groups.rootOf(machine)
    return label ?? `near-${name}`
  }
  const distances = new Map<string, GroupedSites['distances'][number]>()
  for (const [one, other, roundTripMs] of edges) {
    const [from, to] = [siteOf(one), siteOf(other)]
    const sites = from < to ? ([from, to] as const) : ([to, from] as const)
    if (from !== to && !distances.has(sites.join()))
      distances.set(sites.join(), { sites, roundTripMs })
  }
  return {
    byNode: new Map(machines.map((one) => [one.node, siteOf(one)])),
    distances: [...distances.values()],
  }
}

/** Returns all measurements, the shortest first. So of two for one pair, the shorter counts. */
function edgesOf(machines: readonly SitedMachine[]): Edge[] {
  const byNode = new Map(machines.map((one) => [one.node, one]))
  const all = machines.flatMap((one) =>
    [...one.roundTrips].flatMap(([node, ms]): Edge[] => {
      const other = byNode.get(node)
      return other ? [[one, other, ms]] : []
    }),
  )
  return all.sort((one, other) => one[2] - other[2])
}

/** Disjoint sets of machines. The root of a set has its label, or else its first name. */
class Groups {
  readonly #machines: readonly SitedMachine[]
  readonly #parents = new Map<SitedMachine, SitedMachine>()

  constructor(machines: readonly SitedMachine[]) {
    this.#machines = machines
    const labeled = new Map<string, SitedMachine>()
    for (const one of machines) {
      if (one.label === undefined) continue
      const first = labeled.get(one.label)
      if (first) this.#parents.set(one, first)
      else labeled.set(one.label, one)
    }
  }

  /** The roots, those with a label first. */
  get roots(): SitedMachine[] {
    return this.#machines
      .filter((one) => !this.#parents.has(one))
      .sort((one, other) => Number(one.label === undefined) - Number(other.label === undefined))
  }

  rootOf(machine: SitedMachine): SitedMachine {
    const parent = this.#parents.get(machine)
    if (parent === undefined) return machine
    const root = this.rootOf(parent)
    this.#parents.set(machine, root)
    return root
  }

  /** Joins two sets, unless both have a label. */
  join(one: SitedMachine, other: SitedMachine): void {
    const [a, b] = [this.rootOf(one), this.rootOf(other)]
    if (a === b || (a.label !== undefined && b.label !== undefined)) return
    const isFirst = a.label !== undefined || (b.label === undefined && a.name < b.name)
    if (isFirst) this.#parents.set(b, a)
    else this.#parents.set(a, b)
  }
}
