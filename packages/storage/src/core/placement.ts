import type { NodeId } from '@mycelium/interface'
import { COPIES_MAX } from '../constants.ts'
import { StoragePlacementError } from '../errors.ts'
import { checkSize } from './record.ts'

export type DataClass = 'critical' | 'sensitive' | 'standard' | 'public'

export interface StorageCandidate {
  readonly node: NodeId
  readonly nodeClass: 'sclerotium' | 'rhizomorph' | 'hypha'
  /** Nodes of one zone may fail together. */
  readonly zone: string
  readonly freeBytes: number
  /** From 0, idle, to 1. */
  readonly load: number
  /** Chosen only where others are too few. */
  readonly isUnproven?: boolean
}

/** Whom data may be given to. */
export interface StorageTrust {
  /** From 0 to 1. */
  scoreOf(node: NodeId): number
  /** Nodes of one domain are trusted for the same reason: one operator, say. */
  domainOf(node: NodeId): string
}

export interface PlacementWish {
  readonly sizeBytes: number
  /** @default 3, or as many as are fit */
  readonly copies?: number
  /** @default 'standard' */
  readonly dataClass?: DataClass
  /** Candidates that have a copy: they keep it if they are still trusted, whatever their room. */
  readonly keep?: readonly NodeId[]
  /** Chosen before others, if they are fit. */
  readonly prefer?: readonly NodeId[]
}

export const COPIES_DEFAULT = 3
/** Where classes of nodes are named, the copies are in different domains too. */
const DEMANDS: Readonly<Record<DataClass, { score: number; classes?: readonly string[] }>> = {
  critical: { score: 0.9, classes: ['sclerotium'] },
  sensitive: { score: 0.7, classes: ['sclerotium', 'rhizomorph'] },
  standard: { score: 0.5 },
  public: { score: 0.1 },
}

/**
 * Chooses the nodes of a volume among those with the trust, class and room for it: in as many zones
 * as can be, then by free room times idleness. The order of the candidates does not matter.
 *
 * @throws {StoragePlacementError} `ERR_STORAGE_PLACEMENT`
 * @throws {RangeError} the wish is out of range
 */
export function placeCopies(
  wish: PlacementWish,
  candidates: readonly StorageCandidate[],
  trust: StorageTrust,
): NodeId[] {
  const { sizeBytes, copies: needed = 1, dataClass = 'standard' } = wish
  const chosen = chooseFit(wish, candidates, trust)
  if (chosen.length >= needed) return chosen
  throw new StoragePlacementError(
    `${chosen.length} of ${candidates.length} nodes are fit for ${sizeBytes} bytes of ` +
      `${dataClass} data, and it needs ${needed}`,
  )
}

/** As {@link placeCopies}, but content with as many as are fit. */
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
  const { score, classes } = DEMANDS[dataClass]
  const chosen: StorageCandidate[] = []
  const isKept = ({ node }: StorageCandidate): boolean => keep.includes(node)
  const isPreferred = ({ node }: StorageCandidate): boolean => wish.prefer?.includes(node) ?? false
  const domainOf = ({ node }: StorageCandidate): string => (classes ? trust.domainOf(node) : node)
  const isFit = (one: StorageCandidate): boolean =>
    trust.scoreOf(one.node) >= score &&
    (classes?.includes(one.nodeClass) ?? true) &&
    (isKept(one) || one.freeBytes >= sizeBytes) &&
    !chosen.some((other) => domainOf(other) === domainOf(one))
  const neighbours = (one: StorageCandidate): number =>
    chosen.filter(({ zone }) => zone === one.zone).length
  const worth = ({ freeBytes, load }: StorageCandidate): number => freeBytes * (1 - load)
  while (chosen.length < copies) {
    const [best] = candidates
      .filter(isFit)
      .sort(
        (one, other) =>
          Number(isKept(other)) - Number(isKept(one)) ||
          Number(isPreferred(other)) - Number(isPreferred(one)) ||
          Number(one.isUnproven === true) - Number(other.isUnproven === true) ||
          neighbours(one) - neighbours(other) ||
          worth(other) - worth(one) ||
          (one.node < other.node ? -1 : 1),
      )
    if (best === undefined) break
    chosen.push(best)
  }
  return chosen.map(({ node }) => node)
}
