import type { LeaseView, NodeId } from '@mycelium/interface'
import type { WaitReason } from '../core/owner-state.ts'
import { type CopyState, decodeRecord, type VolumeRecord } from '../core/record.ts'
import type { Answer } from './calls.ts'
import type { VolumeView } from './commands.ts'
import type { VolumeDefinition } from './definition.ts'
import { countInSync } from './metrics.ts'
import { renderSize } from './sizes.ts'

/** What the lease of a volume says. */
export interface Standing {
  /** None while it is being made or deleted. */
  readonly record: VolumeRecord | undefined
  readonly holder: NodeId | undefined
  readonly version: bigint
}

const WAITS: Readonly<Record<WaitReason, string>> = {
  full: 'writes wait, for a disk is full. To do: make room on the nodes with its copies',
  copies: 'writes wait, for too few copies answer. To do: start the nodes with its copies',
  record: 'writes wait for the shared state',
}
const TROUBLES: Readonly<Record<CopyState, readonly string[]>> = {
  'in-sync': [],
  joining: ['a copy catches up'],
  stale: ['a copy is behind'],
  full: ['a disk is full'],
  failed: ['a disk has failed'],
}

export const standingOf = ({ record, holder, version }: LeaseView): Standing => ({
  version,
  record: record.length === 0 ? undefined : decodeRecord(record),
  holder,
})

export function describeVolume(
  { name, id, copies, dataClass, keys, allow, belongsTo, scrub }: VolumeDefinition,
  { record, holder, isUsed, dataPath, waitsFor }: Standing & Answer<'use'>,
  isReached: (node: NodeId) => boolean,
): VolumeView {
  const facts = {
    name,
    id,
    sizeBytes: record?.sizeBytes ?? 0,
    copiesWanted: copies,
    copiesMin: record?.copiesMin ?? 1,
    dataClass,
    isEncrypted: keys !== undefined,
    allow,
    ...(belongsTo !== undefined && { belongsTo }),
    ...(isUsed && { usedOn: holder }),
    dataPath,
    ...(waitsFor && { waitsFor }),
    ...(scrub && { scrub }),
    copies: (record?.copies ?? []).map(({ node, state, isLeaving }) => ({
      node,
      state,
      isReached: isReached(node),
      isLeaving,
    })),
  }
  const [state, message] = judge(facts)
  return { ...facts, state, message }
}

function judge(facts: Omit<VolumeView, 'state' | 'message'>): [VolumeView['state'], string] {
  const { name, copies, copiesWanted, waitsFor, scrub } = facts
  if (copies.length === 0)
    return [
      'incomplete',
      `half made or half deleted; if it stays so: mycelium volume delete ${name}`,
    ]
  const inSync = countInSync(facts)
  if (inSync === 0) {
    const nodes = copies.filter(({ state }) => state === 'in-sync').map(({ node }) => node)
    return ['unavailable', `no copy in sync is reached. To do: start ${nodes.join(' or ')}`]
  }
  if (waitsFor) return ['waiting', WAITS[waitsFor]]
  if (scrub && scrub.lostBytes > 0) {
    return [
      'damaged',
      `${renderSize(scrub.lostBytes)} are whole on no copy. To do: write them anew, then scrub`,
    ]
  }
  const staying = copies.filter(({ isLeaving }) => !isLeaving)
  const troubles = staying.flatMap(({ state, isReached }) =>
    isReached ? TROUBLES[state] : 'a node is away',
  )
  if (troubles.length > 0)
    return [
      'degraded',
      `${inSync} of ${copies.length} copies in sync: ${[...new Set(troubles)].join(', ')}`,
    ]
  const more = inSync < copiesWanted ? `; ${copiesWanted} when there are machines for them` : ''
  return ['healthy', `${inSync === 1 ? 'only 1 copy' : `${inSync} copies in sync`}${more}`]
}
