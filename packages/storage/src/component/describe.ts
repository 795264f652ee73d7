import type { Workload } from '@mycelium/component'
import { advise, type Advised, advisedOf } from '@mycelium/interface/errors'
import {
  type CheckedCopy,
  type CheckedRecord,
  fallbacksOf,
  isAnswering,
} from '../core/replica-presence.ts'
import type { WaitReason } from '../core/owner/owner-state.ts'
import { type CopyState, isInSync } from '../core/record.ts'
import type { PeerResponse } from './peer-rpc.ts'
import type { CephProvider } from './engines/ceph-provider.ts'
import type { VolumeView } from './commands.ts'
import type { VolumeDefinition } from './definitions/definition.ts'
import { guestNameOf } from './definitions/guest-name.ts'
import type { Members } from './peers/members.ts'
import { countInSync } from './health/metrics.ts'
import type { ReplicaChecks } from './peers/replica-checks.ts'
import { renderBehind, renderSize } from './sizes.ts'
import type { LeaseState } from './leases/lease-holder-client.ts'
import { engineOf, isOnCeph } from './definitions/volume-id.ts'

type Facts = Omit<VolumeView, 'state' | 'message'>
type DrainOf = NonNullable<Workload['drainOf']>

interface Checks {
  readonly replicas: Pick<ReplicaChecks, 'checked'>
  readonly ceph: CephProvider
  readonly members?: Pick<Members, 'describeDelay'>
}

const WAITS: Readonly<Record<WaitReason, string | Advised>> = {
  full: advise('writes wait because a disk is full', 'free space on the nodes with its replicas'),
  copies: advise('writes wait because too few replicas respond', 'start their nodes'),
  record: 'writes wait for the shared state',
}
const TROUBLES: Readonly<Record<CopyState, readonly string[]>> = {
  'in-sync': [],
  joining: ['a replica is catching up'],
  stale: ['a replica is behind'],
  full: ['a disk is full'],
  failed: ['a disk has failed'],
}

/** Builds a volume's status from its definition, its lease and the replica checks. */
export function describeVolume(
  volume: VolumeDefinition,
  { record, holder, ...use }: LeaseState & PeerResponse<'use'>,
  { replicas, ceph, members }: Checks,
  drainOf: DrainOf = () => undefined,
): VolumeView {
  const { name, id, copies, dataClass, keys, allow, rules, belongsTo, scrub } = volume
  const { isFilling, rollback, move } = volume
  const { isUsed, isOpening, waitsFor, copied = {}, indirect = [] } = use
  const checked = record && replicas.checked({ id, record })
  const users = isUsed && holder !== undefined ? [holder] : []
  const siteDelay = members?.describeDelay([
    ...users,
    ...(record?.copies ?? []).map(({ node }) => node),
  ])
  const facts = {
    name,
    id,
    sizeBytes: record?.sizeBytes ?? 0,
    copiesWanted: copies,
    copiesMin: record?.copiesMin ?? 1,
    dataClass,
    isEncrypted: keys !== undefined,
    allow,
    ...(rules && { rules }),
    ...(belongsTo !== undefined && { belongsTo }),
    ...(isUsed && { usedOn: holder }),
    ...(isOpening && { isOpening }),
    dataPath: dataPathOf(use, record?.copies ?? []),
    ...(isOnCeph(id) && { engine: engineOf(id), cephNodes: [...ceph.nodes], dataPath: 'rbd' }),
    ...(move && { movesTo: engineOf(move.id) }),
    ...(waitsFor && { waitsFor }),
    ...(scrub && { scrub }),
    ...(siteDelay && { siteDelay }),
    copies: (checked?.copies ?? []).map((copy) => ({
      node: copy.node,
      state: copy.state,
      isReached: isAnswering(copy),
      isLeaving: copy.isLeaving,
      ...(copy.presence === 'missing' && { isMissing: true }),
      ...(copy.presence === 'unchecked' && { isUnchecked: true }),
      ...(indirect.includes(copy.node) && { isIndirect: true }),
      ...(copy.behind && !isInSync(copy) && { behind: copy.behind }),
      ...(copy.state === 'joining' && copy.node in copied && { percent: copied[copy.node] }),
    })),
  }
  const condition = record?.clients && ceph.conditionOf(id)
  const [state, said] = condition
    ? [condition.state, condition]
    : describeState(facts, checked, drainOf)
  const advised = advisedOf(said)
  if (record === undefined || state === 'unavailable') return { ...facts, state, ...advised }
  if (isFilling) {
    const remedy = `if that was cut off: mycelium volume delete ${name}`
    return { ...facts, state: 'incomplete', message: `its content is being written; ${remedy}` }
  }
  if (move) return { ...facts, state: 'waiting', ...describeMove(volume, move) }
  // This must not count as `incomplete`, because the owners of such volumes replace them.
  if (rollback && holder === undefined)
    return { ...facts, state: 'waiting', message: 'its users wait for an unfinished rollback' }
  return { ...facts, state, ...advised, ...(state === 'healthy' && judgeSnapshots(volume)) }
}

/** The native path needs a direct connection to every replica, whatever the engine could do. */
function dataPathOf(
  { dataPath, indirect = [] }: PeerResponse<'use'>,
  copies: readonly { readonly node: string }[],
): string {
  const isSlowed = dataPath === 'native' && copies.some(({ node }) => indirect.includes(node))
  return isSlowed ? 'typescript: a replica has no direct connection' : dataPath
}

/** Reports the first snapshot that the last scrub could not repair, for as long as it exists. */
function judgeSnapshots({
  name,
  belongsTo,
  scrub,
  snapshots = [],
}: VolumeDefinition): Pick<VolumeView, 'state' | 'message' | 'remedy'> | undefined {
  const damaged = snapshots.find(({ id }) => scrub?.damagedSnapshots?.includes(id))
  if (damaged === undefined) return undefined
  // The snapshots of a guest's disk go by the name of the guest.
  const subject = guestNameOf({ belongsTo }) ?? name
  return {
    state: 'degraded',
    ...advise(
      `the snapshot ${damaged.name} is damaged on every replica, and older ones may be too`,
      `mycelium snapshot rm ${subject} ${damaged.name}`,
    ),
  }
}

export function describeMove(
  { name, id }: VolumeDefinition,
  move: NonNullable<VolumeDefinition['move']>,
): Advised {
  const to = engineOf(move.id)
  return advise(
    `its move to the engine ${to} has reached ${renderSize(move.copiedBytes)}`,
    'if that ' +
      `was cut off, mycelium volume change ${name} --engine ${to}, or --engine ${engineOf(id)} ` +
      'to cancel it',
  )
}

function describeState(
  facts: Facts,
  record: CheckedRecord | undefined,
  drainOf: DrainOf,
): [VolumeView['state'], string | Advised] {
  const { name, copiesWanted, waitsFor, scrub } = facts
  if (record === undefined)
    return [
      'incomplete',
      `partly created or deleted; if this persists: mycelium volume delete ${name}`,
    ]
  const inSync = countInSync(facts)
  if (inSync === 0) return ['unavailable', whyUnavailable(facts, record)]
  if (waitsFor) return ['waiting', WAITS[waitsFor]]
  if (scrub && scrub.lostBytes > 0) {
    return [
      'damaged',
      advise(
        `${renderSize(scrub.lostBytes)} are damaged on every replica`,
        'rewrite them, then scrub',
      ),
    ]
  }
  const { copies } = record
  const troubles = copies
    .filter(({ isLeaving }) => !isLeaving)
    .flatMap((copy) =>
      copy.presence === 'away' && drainOf(copy.node)
        ? [`${copy.node} is drained and off`]
        : troublesOf(copy),
    )
  if (troubles.length > 0) {
    const percents = facts.copies.flatMap(({ percent, isLeaving }) =>
      isLeaving ? [] : (percent ?? []),
    )
    const progress = percents.length > 0 ? ` (${Math.min(...percents)} % copied)` : ''
    const causes = [...new Set(troubles)].join(', ')
    return ['degraded', `${inSync} of ${copies.length} replicas in sync: ${causes}${progress}`]
  }
  const more = inSync < copiesWanted ? `; ${copiesWanted} when there are machines for them` : ''
  return ['healthy', `${inSync === 1 ? 'only 1 replica' : `${inSync} replicas in sync`}${more}`]
}

function troublesOf({ node, state, presence }: CheckedCopy): readonly string[] {
  switch (presence) {
    case 'present':
      return TROUBLES[state]
    case 'missing':
      return [`the replica on ${node} is missing${state === 'joining' ? ' and being copied' : ''}`]
    case 'unchecked':
      return [`${node} has not confirmed its replica yet`]
    case 'silent':
      return [`${node} does not answer for its replica`]
    case 'away':
    case 'removed':
      return ['a node is unreachable']
  }
}

/** Gives the causes, then the remedies that lose nothing, then the last resort. */
function whyUnavailable({ name, usedOn, isOpening }: Facts, record: CheckedRecord): Advised {
  const nodesThat = (presence: CheckedCopy['presence']): string =>
    record.copies
      .filter((copy) => copy.presence === presence && (isInSync(copy) || presence === 'missing'))
      .map(({ node }) => node)
      .join(presence === 'away' ? ' or ' : ' and ')
  const [away, silent] = [nodesThat('away'), nodesThat('silent')]
  const [missing, removed] = [nodesThat('missing'), nodesThat('removed')]
  const causes = [
    'no replica in sync is reachable',
    missing && `the replica on ${missing} is missing`,
    silent && `the replica on ${silent} does not answer`,
    removed && `the replica on ${removed} has left the network with its node`,
  ]
  const isOpen = usedOn !== undefined && isOpening !== true
  const remedies = [
    missing && isOpen && `copy what can still be read on ${usedOn} before you unmount it`,
    away && `start ${away}`,
    silent && `see mycelium status on ${silent}`,
    missing && `mount the disk that has the replica on ${missing}`,
  ].filter(Boolean)
  const [fallback] = fallbacksOf(record)
  const lastResort = fallback
    ? `continue from the replica on ${fallback.node}, which is ${renderBehind(fallback.behind)}: ` +
      `mycelium volume accept-loss ${name}`
    : !away && !silent && `delete the volume: mycelium volume delete ${name}`
  if (lastResort)
    remedies.push(remedies.length > 0 ? `if its data is gone for good, ${lastResort}` : lastResort)
  return advise(causes.filter(Boolean).join('; '), remedies.join('; '))
}
