import type { NodeId, Random } from '@mycelium/interface'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import { COPIES_MAX } from '../../constants.ts'
import { StoragePlacementError } from '../../errors.ts'
import { checkSize } from '../record.ts'

/** How sensitive a volume's data is, which limits the nodes that may store it. */
export type DataClass = 'critical' | 'sensitive' | 'standard' | 'public'

/** A node that could store a replica. */
export interface StorageCandidate {
  readonly node: NodeId
  readonly nodeClass: 'sclerotium' | 'rhizomorph' | 'hypha'
  /** The failure domain. Nodes in one zone may fail together. */
  readonly zone: string
  /** Its site, in a network that has several. */
  readonly site?: string | undefined
  readonly freeBytes: number
  /** The node's load, from 0 (idle) to 1. */
  readonly load: number
  /** An unproven node is chosen only if there are too few others. */
  readonly isUnproven?: boolean
  /** Why the node does not meet the volume's `require`. It gets no replica, but may keep one. */
  readonly unmet?: string
  /**
   * How well it suits the volume's `prefer` and `avoid`. Higher is better.
   * @default 0
   */
  readonly preference?: number
}

/** Tells placement how far each node is trusted with data. */
export interface StorageTrust {
  /** Returns the node's trust score, from 0 to 1. */
  scoreOf(node: NodeId): number
  /** Returns the node's trust domain: nodes trusted for the same reason, such as one operator. */
  domainOf(node: NodeId): string
}

/** A request to place a volume's replicas. */
export interface PlacementWish {
  readonly sizeBytes: number
  /**
   * The number of replicas.
   * @default 3, or as many as there are eligible nodes
   */
  readonly copies?: number
  /** @default 'standard' */
  readonly dataClass?: DataClass
  /** Candidates that have a replica. They keep it while trusted, whatever their free space. */
  readonly keep?: readonly NodeId[]
  /** Nodes to choose before others, if they are eligible. */
  readonly prefer?: readonly NodeId[]
  /**
   * Whether the replicas stay in one site or spread over the sites, before any other spread.
   * @default they stay in one site, unless zones, trust domains or `preference` suggest another
   */
  readonly sites?: 'one' | 'spread' | undefined
}

export const COPIES_DEFAULT = 3
/**
 * The requirements of each data class. Those that name node classes also need their replicas in
 * different trust domains, which the others only prefer.
 */
const DEMANDS: Readonly<Record<DataClass, { score: number; classes?: readonly string[] }>> = {
  critical: { score: 0.9, classes: ['sclerotium'] },
  sensitive: { score: 0.7, classes: ['sclerotium', 'rhizomorph'] },
  standard: { score: 0.5 },
  public: { score: 0.1 },
}

/**
 * Chooses a volume's nodes among those with the required trust, class and free space. It follows
 * `wish.sites`, spreads them over as many zones and then trust domains as possible, and then ranks
 * by `preference` and by free space times idleness. The order of the candidates does not matter.
 *
 * @throws {StoragePlacementError} `ERR_STORAGE_PLACEMENT`
 * @throws {RangeError} a value of `wish` is out of range
 */
export function placeCopies(
  wish: PlacementWish,
  candidates: readonly StorageCandidate[],
  trust: StorageTrust,
): NodeId[] {
  checkFields('wish', wish, {
    sizeBytes: 'number',
    copies: 'number?',
    dataClass: 'string?',
    keep: 'array?',
    prefer: 'array?',
    sites: 'string?',
  })
  checkType('candidates', candidates, 'array')
  for (const one of candidates)
    checkFields('a candidate', one, { node: 'string', freeBytes: 'number' })
  checkType('trust', trust, ['scoreOf'])
  const { sizeBytes, copies: needed = 1, dataClass = 'standard' } = wish
  const chosen = chooseFit(wish, candidates, trust)
  if (chosen.length >= needed) return chosen
  throw new StoragePlacementError(
    `${chosen.length} of ${candidates.length} nodes are eligible for ${sizeBytes} bytes of ` +
      `${dataClass} data, and it needs ${needed}`,
  )
}

/** Works like {@link placeCopies}, but returns fewer nodes if too few are eligible. */
export function chooseFit(
  wish: PlacementWish,
  candidates: readonly StorageCandidate[],
  trust: StorageTrust,
): NodeId[] {
  const { sizeBytes, copies = COPIES_DEFAULT, dataClass = 'standard', keep = [] } = wish
  checkSize(sizeBytes)
  if (!(Number.isInteger(copies) && copies >= 1 && copies <= COPIES_MAX)) {
    throw new RangeError(`copies must be in 1..${COPIES_MAX}, got ${copies}`)
  }
  if (!Object.hasOwn(DEMANDS, dataClass)) {
    throw new RangeError(
      `dataClass must be one of ${Object.keys(DEMANDS).join()}, got ${dataClass}`,
    )
  }
  if (![undefined, 'one', 'spread'].includes(wish.sites))
    throw new RangeError(`sites must be one or spread, got ${wish.sites}`)
  const { score, classes } = DEMANDS[dataClass]
  const chosen: StorageCandidate[] = []
  const isKept = ({ node }: StorageCandidate): boolean => keep.includes(node)
  const isPreferred = ({ node }: StorageCandidate): boolean => wish.prefer?.includes(node) ?? false
  // A caller in JavaScript has so far needed `domainOf` only for the classes that demand it.
  const domainOf = ({ node }: StorageCandidate): string =>
    'domainOf' in trust ? trust.domainOf(node) : node
  const isFit = (one: StorageCandidate): boolean =>
    trust.scoreOf(one.node) >= score &&
    (classes?.includes(one.nodeClass) ?? true) &&
    (isKept(one) || (one.freeBytes >= sizeBytes && one.unmet === undefined)) &&
    !chosen.some((other) => (classes ? domainOf(other) === domainOf(one) : other.node === one.node))
  const byFewest = (groupOf: (one: StorageCandidate) => string | undefined): Order => {
    const sharing = (one: StorageCandidate): number =>
      chosen.filter((other) => groupOf(other) === groupOf(one)).length
    return (one, other) => sharing(one) - sharing(other)
  }
  const [bySite, byDomain] = [byFewest(({ site }) => site), byFewest(domainOf)]
  const byZone = byFewest(({ zone }) => zone)
  const byRoom = orderBySiteRoom(candidates.filter(isFit), copies)
  const byNearness: Order = (one, other) => bySite(other, one) || byRoom(one, other)
  // The first replica follows `preference`, and so chooses the site for the others.
  const byPolicy: Order = (one, other) =>
    wish.sites === 'spread' ? bySite(one, other) : wish.sites === 'one' ? bySite(other, one) : 0
  const worth = ({ freeBytes, load }: StorageCandidate): number => freeBytes * (1 - load)
  while (chosen.length < copies) {
    const [best] = candidates
      .filter(isFit)
      .sort(
        (one, other) =>
          Number(isKept(other)) - Number(isKept(one)) ||
          Number(one.unmet !== undefined) - Number(other.unmet !== undefined) ||
          Number(isPreferred(other)) - Number(isPreferred(one)) ||
          Number(one.isUnproven === true) - Number(other.isUnproven === true) ||
          byPolicy(one, other) ||
          byZone(one, other) ||
          byDomain(one, other) ||
          (other.preference ?? 0) - (one.preference ?? 0) ||
          (wish.sites !== 'spread' && byNearness(one, other)) ||
          worth(other) - worth(one) ||
          (one.node < other.node ? -1 : 1),
      )
    if (best === undefined) break
    chosen.push(best)
  }
  return chosen.map(({ node }) => node)
}

type Order = (one: StorageCandidate, other: StorageCandidate) => number

/** Puts first the nodes whose site has machines for the most of the replicas. */
function orderBySiteRoom(fit: readonly StorageCandidate[], copies: number): Order {
  const counts = new Map<string | undefined, number>()
  for (const { site } of fit) counts.set(site, Math.min(copies, (counts.get(site) ?? 0) + 1))
  return (one, other) => (counts.get(other.site) ?? 0) - (counts.get(one.site) ?? 0)
}

/** The most nodes that are asked for their free space at once. Each may cost a new link. */
export const MEASURED_MAX = 32

/**
 * Orders candidates by how much it is worth asking them for their free space: preferred, eligible
 * and trusted ones first, one of each site and zone in turn, and otherwise by `preference` or at
 * random.
 */
export function orderToMeasure<Candidate extends StorageCandidate>(
  { dataClass = 'standard', prefer = [] }: Pick<PlacementWish, 'dataClass' | 'prefer'>,
  candidates: readonly Candidate[],
  random: Pick<Random, 'below'>,
): Candidate[] {
  const { classes } = DEMANDS[dataClass]
  const rankOf = ({ node, nodeClass, isUnproven, unmet }: Candidate): number => {
    if (classes?.includes(nodeClass) === false || unmet !== undefined) return 3
    return prefer.includes(node) ? 0 : isUnproven ? 2 : 1
  }
  const turns = new Map<string, number>()
  return candidates
    .map((one) => ({ one, rank: rankOf(one), lot: random.below(2 ** 31) }))
    .sort(
      (a, b) =>
        a.rank - b.rank || (b.one.preference ?? 0) - (a.one.preference ?? 0) || a.lot - b.lot,
    )
    .map(({ one, rank }) => {
      const group = `${one.site} ${one.zone}`
      const turn = turns.get(group) ?? 0
      turns.set(group, turn + 1)
      return { one, rank, turn }
    })
    .sort((a, b) => a.rank - b.rank || a.turn - b.turn)
    .map(({ one }) => one)
}
