/** The parameters that vary by seed: the cluster's size, speeds, limits and faults. */
import type { Coverage } from '@mycelium/simulator'
import { chooseSwarm } from '@mycelium/simulator'
import type { Random } from '@mycelium/interface'
import type { PrimaryStateInit } from '../src/core/state/primary-state.ts'

export const FEATURES = [
  'loss',
  'duplication',
  'reordering',
  'slow network',
  'cuts',
  'old leaders',
  'clogs',
  'crashes',
  'power losses',
  'pauses',
  'clock rates',
  'client crashes',
  'client pauses',
  'mute clients',
  'lost connections',
  'false verdicts',
  'transfers',
  'lost disks',
  'lost majority',
  'late leases',
  'pins',
  'short history',
  'few sessions',
  'compaction',
  'one founder',
  'spares',
  'second founding',
] as const
export type Feature = (typeof FEATURES)[number]

export interface SimOptions {
  readonly features: ReadonlySet<Feature>
  readonly replicas: number
  readonly clients: number
  readonly votersMax: number
  readonly replaceAfterMs: number
  readonly tickMs: number
  readonly electionTicks: number
  readonly heartbeatTicks: number
  /** The longest duration of one disk sync. */
  readonly syncMsMax: number
  /** The number of entries applied between snapshots, and the number kept before a snapshot. */
  readonly snapshotEntries: number
  readonly keptEntries: number
  /** No fencing lease is requested before this time, so that a backup may contain none. */
  readonly leasesFromMs: number
  readonly state: PrimaryStateInit
  /** True if the replicas and clients use the extensions of a store. */
  readonly hasExtensions: boolean
}

const HISTORY = { revisionsMax: 12, bytesMax: 2 ** 20 }
const SESSIONS = { sessionsMax: 3, resultsOfOneMax: 3, resultsMax: 6 }

/** Chooses all options of one seed. */
export function chooseOptions(deps: {
  readonly random: Random
  readonly coverage: Coverage
}): Omit<SimOptions, 'hasExtensions'> {
  const features = new Set(chooseSwarm(deps, FEATURES))
  const random = deps.random.fork('options')
  const coin = (): boolean => random.below(2) === 0
  // Restores are made rarer: each takes a minute of virtual time, and what follows varies little.
  if (coin()) features.delete('lost majority')
  if (coin()) features.delete('one founder')
  const voters = coin() ? 3 : 5
  return {
    features,
    replicas: voters === 3 && features.has('spares') ? 4 : voters,
    clients: 2 + random.below(3),
    votersMax: voters,
    replaceAfterMs: 1_200 + random.below(1_500),
    tickMs: 20 + random.below(35),
    electionTicks: 10,
    heartbeatTicks: 1 + random.below(3),
    syncMsMax: coin() ? 0 : random.below(30),
    snapshotEntries: coin() ? 50_000 : 20 + random.below(100),
    keptEntries: random.below(20),
    leasesFromMs: features.has('late leases') ? random.below(1_500) : 0,
    state: {
      ...(features.has('short history') && { history: HISTORY }),
      ...(features.has('few sessions') && { sessions: SESSIONS }),
    },
  }
}
