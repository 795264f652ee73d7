/** Builds the records of the three tiers for the service `web`. */
import type { NodeId } from '@mycelium/interface'
import type { EntryRecord, PrimaryRecord } from '../../src/core/discovery/authority.ts'
import type { InstanceEntry } from '../../src/core/discovery/entry.ts'

export const [A, B] = ['a', 'b'] as unknown as readonly [NodeId, NodeId]

export function web(more: Partial<InstanceEntry> = {}): InstanceEntry {
  return { service: 'web', name: 'default', endpoints: ['old:80'], health: 'passing', ...more }
}

export function entry(tier: EntryRecord['tier'], more: Partial<EntryRecord> = {}): EntryRecord {
  return { tier, node: A, epoch: 0, version: 1, asOf: 0, addresses: [], services: [web()], ...more }
}

export function primary(more: Partial<PrimaryRecord> = {}): PrimaryRecord {
  const instances = [{ ...web(), node: A, version: 5, details: { roles: ['writer'] } }]
  const nodes = [{ node: A, version: 5, addresses: ['/old'] }]
  return { tier: 'primary', epoch: 0, version: 1, asOf: 7, instances, nodes, ...more }
}
