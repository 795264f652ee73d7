/**
 * Decides which tier of discovery is believed when they disagree.
 *
 * 1. Each writer has one current record. A node's newer entry replaces its older one, whichever
 *    tier carried it, so an old seed file cannot bring back what gossip has seen withdrawn.
 * 2. The current records are ranked by (epoch, tier, version). The highest says which instances
 *    a node has.
 * 3. Addresses, endpoints and health come from the highest version, whichever tier has it.
 * 4. Details, by which a program may give an instance work, come from the Primary alone.
 * 5. An instance on a node that is away is not healthy.
 */
import type { NodeId, UnixMs } from '@mycelium/interface'
import type { InstanceEntry } from './entry.ts'

/** A tier of discovery: the shared state, seed files or gossip. */
export type Tier = 'primary' | 'seed' | 'latent'

/** Whether a node is reachable. It is `unknown` to a program that does not gossip. */
export type Presence = 'alive' | 'unknown' | 'away'

const TIER_RANKS: Readonly<Record<Tier, number>> = { latent: 0, seed: 1, primary: 2 }
const PRESENCE_RANKS: Readonly<Record<Presence, number>> = { alive: 0, unknown: 1, away: 2 }

/**
 * The age at which a seed file shows that its node is away. A running node rewrites its files
 * every day, so this allows for one missed write.
 */
export const SEED_AGE_MS_MAX: number = 2 * 86_400_000

interface Stamp {
  /** The generation of the Raft group. A restore starts a higher one. */
  readonly epoch: number
  readonly tier: Tier
  readonly version: number
}

/** An instance with the version of the signed record that describes it. */
interface VersionedInstance extends InstanceEntry {
  readonly version: number
  readonly details?: Readonly<Record<string, readonly string[]>>
}

/** The result of one linearizable read of the registry. An instance that it lacks is withdrawn. */
export interface PrimaryRecord extends Stamp {
  readonly tier: 'primary'
  readonly asOf: UnixMs
  readonly instances: readonly (VersionedInstance & { readonly node: NodeId })[]
  readonly nodes: readonly {
    readonly node: NodeId
    readonly version: number
    readonly addresses: readonly string[]
  }[]
}

/** A node's entry, as gossip or a seed file carried it. */
export interface EntryRecord extends Stamp {
  readonly tier: 'seed' | 'latent'
  readonly asOf: UnixMs
  readonly node: NodeId
  readonly addresses: readonly string[]
  readonly services: readonly InstanceEntry[]
}

export type TierRecord = PrimaryRecord | EntryRecord

/** An instance of a service, merged from all tiers that answered. */
export interface FoundInstance extends InstanceEntry {
  readonly node: NodeId
  /** The multiaddrs of the instance's node. */
  readonly addresses: readonly string[]
  readonly presence: Presence
  /** True unless its probe fails or its node is away. */
  readonly isHealthy: boolean
  /** The tier that says that the instance exists. */
  readonly source: Tier
  /**
   * When the source is known to have been right, in Unix ms: when the shared state was read, when
   * the seed file was written, or when the node signed the entry that gossip has.
   */
  readonly asOf: UnixMs
  /** The details of the registry's record. Only the source `primary` has them. */
  readonly details?: Readonly<Record<string, readonly string[]>>
}

/** What the caller knows besides the records. */
export interface Observer {
  readonly now: UnixMs
  presenceOf(node: NodeId): Presence
}

/** Orders records by authority. The epoch comes first, so a superseded Primary loses. */
function compareAuthority(one: Stamp, other: Stamp): number {
  return (
    one.epoch - other.epoch ||
    TIER_RANKS[one.tier] - TIER_RANKS[other.tier] ||
    one.version - other.version
  )
}

/** Orders two records of one writer. The order is total, even if the writer contradicts itself. */
function compareCurrency(one: TierRecord, other: TierRecord): number {
  // A node's versions grow across epochs. Those of the Primary count within one.
  const byVersion = one.tier === 'primary' ? 0 : one.version - other.version
  return (
    byVersion ||
    compareAuthority(one, other) ||
    one.asOf - other.asOf ||
    compareTexts(JSON.stringify(one), JSON.stringify(other))
  )
}

/** Returns the current record of each writer. It is commutative, associative and idempotent. */
export function mergeRecords(...sets: readonly (readonly TierRecord[])[]): readonly TierRecord[] {
  const current = new Map<string, TierRecord>()
  for (const record of sets.flat()) {
    const writer = record.tier === 'primary' ? '' : record.node
    const known = current.get(writer)
    if (known === undefined || compareCurrency(record, known) > 0) current.set(writer, record)
  }
  return [...current].sort(([one], [other]) => compareTexts(one, other)).map(([, one]) => one)
}

/**
 * Returns the instances of a service, the healthy ones first.
 *
 * @param records - the records of the tiers that answered, in any order
 */
export function instancesOf(
  service: string,
  records: readonly TierRecord[],
  observer: Observer,
): readonly FoundInstance[] {
  const current = mergeRecords(records)
  const primary = current.find((one) => one.tier === 'primary')
  const entries = new Map(
    current.filter((one) => one.tier !== 'primary').map((one) => [one.node, one]),
  )
  const described = new Map(primary?.nodes.map((one) => [one.node, one]))
  const outranksPrimary = (entry: EntryRecord | undefined): boolean =>
    entry !== undefined && (primary === undefined || compareAuthority(entry, primary) > 0)

  const describe = (source: TierRecord, node: NodeId, listed: VersionedInstance): FoundInstance => {
    const entry = entries.get(node)
    const { name, details } = listed
    const { endpoints, health } = newest(listed, instanceIn(entry, listed)) ?? listed
    const presence = presenceOf(node, source, observer)
    return {
      ...{ service, name, node, endpoints, health, presence },
      addresses: newest<Located>(described.get(node), entry)?.addresses ?? [],
      isHealthy: health !== 'failing' && presence !== 'away',
      source: source.tier,
      asOf: source.asOf,
      ...(details && { details }),
    }
  }

  const found: FoundInstance[] = []
  for (const one of primary?.instances ?? []) {
    if (one.service !== service || outranksPrimary(entries.get(one.node))) continue
    found.push(describe(primary as PrimaryRecord, one.node, one))
  }
  for (const entry of entries.values()) {
    if (!outranksPrimary(entry)) continue
    const listed = entry.services.filter((one) => one.service === service)
    // The map drops a name that a faulty node lists twice.
    for (const one of new Map(listed.map((one) => [one.name, one])).values()) {
      found.push(describe(entry, entry.node, { ...one, version: entry.version }))
    }
  }
  return found.sort(compareInstances)
}

type Located = Pick<EntryRecord, 'version' | 'addresses'>

function instanceIn(
  entry: EntryRecord | undefined,
  { service, name }: InstanceEntry,
): VersionedInstance | undefined {
  const same = entry?.services.find((one) => one.service === service && one.name === name)
  return entry && same && { ...same, version: entry.version }
}

function newest<T extends { readonly version: number }>(one?: T, other?: T): T | undefined {
  return one && other ? (other.version > one.version ? other : one) : (one ?? other)
}

function presenceOf(node: NodeId, source: TierRecord, observer: Observer): Presence {
  const presence = observer.presenceOf(node)
  const isAbandoned = source.tier === 'seed' && observer.now - source.asOf > SEED_AGE_MS_MAX
  return presence === 'unknown' && isAbandoned ? 'away' : presence
}

function compareInstances(one: FoundInstance, other: FoundInstance): number {
  return (
    Number(other.isHealthy) - Number(one.isHealthy) ||
    PRESENCE_RANKS[one.presence] - PRESENCE_RANKS[other.presence] ||
    compareTexts(one.node, other.node) ||
    compareTexts(one.name, other.name)
  )
}

function compareTexts(one: string, other: string): number {
  return one < other ? -1 : Number(one > other)
}
