/** Decides which seed files a node writes, and which other nodes each of them names. */
import type { NodeId } from '@mycelium/interface'
import type { Entry } from './entry.ts'

/** The maximum number of other nodes that one file names. */
const SEED_PEERS_MAX = 64
/** The service names that can be a directory at every kind of witness. */
const DIRECTORY_NAME = /^[a-z0-9](?:[a-z0-9.-]{0,61}[a-z0-9-])?$/

/** How far a node's replica of the shared state has come. It grants no right. */
export interface SeedState {
  readonly group: string
  /** The revision in decimal digits. */
  readonly revision: string
}

/** What a node publishes in its seed files. */
export interface SeedContent {
  readonly own: Entry
  /** The entries of other members. Readers trust the writer that these nodes are members. */
  readonly others: readonly Entry[]
  readonly state?: SeedState | undefined
}

export const nodePath = (node: NodeId): string => `nodes/${node}.json`

export const servicePath = (service: string, node: NodeId): string =>
  `services/${service}/${node}.json`

export const offers = ({ services }: Entry, service: string): boolean =>
  services.some((one) => one.service === service)

/** Returns the services of an entry that get a seed file. */
export function servicesOf({ services }: Entry): string[] {
  return services.map(({ service }) => service).filter((name) => DIRECTORY_NAME.test(name))
}

/**
 * Returns a node's files by path. Each names the nodes that follow the writer in the circular order
 * of ids. A witness has no listing, and this order lets a reader reach all files from any one.
 *
 * @param services - the services to write a file for, including ones that the node has given up
 */
export function planSeedFiles(
  { own, others, state }: SeedContent,
  services: Iterable<string>,
): ReadonlyMap<string, SeedContent> {
  const sorted = others.toSorted((one, other) => (one.node < other.node ? -1 : 1))
  const ring = [
    ...sorted.filter(({ node }) => node > own.node),
    ...sorted.filter(({ node }) => node < own.node),
  ]
  const files = new Map<string, SeedContent>()
  files.set(nodePath(own.node), { own, others: ring.slice(0, SEED_PEERS_MAX), state })
  for (const service of services) {
    const instances = ring.filter((one) => offers(one, service)).slice(0, SEED_PEERS_MAX)
    files.set(servicePath(service, own.node), { own, others: instances })
  }
  return files
}

/**
 * Returns a text that changes when the files must be rewritten. It leaves out the revision and the
 * content of other nodes' entries, which would make every node write whenever any of them changes.
 */
export function fingerprintOf(files: ReadonlyMap<string, SeedContent>): string {
  return JSON.stringify(
    [...files].map(([path, { own, others, state }]) => [
      [path, state?.group, own.epoch, own.addresses, own.nodeType, own.services],
      others.map(({ node }) => node),
    ]),
  )
}
