/** Each bug breaks one rule of authority between the tiers. */
import type { KnownBug } from '../known-bugs.ts'

const file = 'spores/src/core/discovery/authority.ts'

const BUGS: readonly (readonly [name: string, right: string, wrong: string])[] = [
  [
    'of two records with equal stamps, the first to arrive wins',
    'compareTexts(JSON.stringify(one), JSON.stringify(other))',
    '0',
  ],
  [
    'an entry adds instances to those of the Primary',
    'if (!outranksPrimary(entry)) continue',
    'if (false) continue',
  ],
  [
    'versions are compared only within a tier, so merging is not associative',
    "one.tier === 'primary' ? 0 :",
    "one.tier === 'primary' || one.tier !== other.tier ? 0 :",
  ],
  [
    'a record that is merged twice counts as newer',
    'compareCurrency(record, known) > 0) current.set(writer, record)',
    'compareCurrency(record, known) >= 0) ' +
      'current.set(writer, known === record ? { ...record, version: record.version + 1 } : record)',
  ],
  ['an old seed file outranks newer gossip', '    byVersion ||\n', ''],
  ['the epoch is not compared', 'one.epoch - other.epoch ||', ''],
  ['gossip outranks a seed file', 'latent: 0, seed: 1', 'latent: 1, seed: 0'],
  ['a seed file outranks the Primary', 'seed: 1, primary: 2', 'seed: 2, primary: 1'],
  [
    'health comes from the highest tier',
    'newest(listed, instanceIn(entry, listed)) ?? listed',
    'listed',
  ],
  [
    'addresses come from the highest tier',
    'newest<Located>(described.get(node), entry)',
    '(described.get(node) ?? entry)',
  ],
  [
    'an entry inherits the details of a superseded Primary',
    '{ ...one, version: entry.version }))',
    '{ ...primary?.instances[0], ...one, version: entry.version }))',
  ],
  ['an instance on a node that is away is healthy', " && presence !== 'away'", ''],
  ['an abandoned seed file stays healthy', "'unknown' && isAbandoned", "'unknown' && false"],
  ['healthy instances are not first', 'Number(other.isHealthy) - Number(one.isHealthy) ||', ''],
]

export const AUTHORITY_BUGS: readonly KnownBug[] = BUGS.map(([name, right, wrong]) => {
  return { name, right, wrong, file, seed: 2, simulation: 'authority' }
})
