/** Mistakes in publishing and finding services. The services simulation must find each. */
import type { KnownBug } from '../known-bugs.ts'

const FINDER = 'discovery/service-finder.ts'
const PUBLISHER = 'discovery/record-publisher.ts'

const BUGS: readonly (readonly [name: string, file: string, right: string, wrong: string])[] = [
  [
    'a node without a majority believes its mirror of the registry',
    FINDER,
    'registry.readServices(service, { signal })',
    'registry.services(service)',
  ],
  ['a lookup ignores that a node is away', FINDER, "? 'alive' : 'away'", "? 'alive' : 'unknown'"],
  ['a lookup lists revoked nodes', FINDER, '=> !isRevoked?.(node))', '=> true)'],
  ['a lookup does not use gossip', FINDER, '[...records, ...gossiped]', 'records'],
  ['a lost record is not written again', PUBLISHER, ' || at < written.seenAt', ''],
  [
    'an unchanged record is written again',
    PUBLISHER,
    'this.#written.get(key)?.text === text',
    'false',
  ],
  ['a forged record is not counted', 'discovery/registry.ts', 'this.#droppedCount++', ''],
  [
    'a record is accepted under another key',
    'discovery/registry.ts',
    'const place = { network: this.#init.network, key }',
    "const place = { network: this.#init.network, key: key.replace('forged', 'i0') }",
  ],
  [
    'a client does not read the files that a seed file names',
    'discovery/seed-reader.ts',
    'if (follows(entry)) queued.add(entry.node)',
    '',
  ],
]

export const SERVICE_BUGS: readonly KnownBug[] = BUGS.map(([name, file, right, wrong]) => {
  return { name, right, wrong, file: `spores/src/${file}`, seed: 3, simulation: 'services' }
})
