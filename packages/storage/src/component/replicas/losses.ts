/** What volumes lose with a node, and recovery after the last in-sync replica is lost. */
import { codeOf, ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { acceptLoss } from '../../core/accept-loss.ts'
import {
  type CheckedCopy,
  type CheckedRecord,
  fallbacksOf,
  isAnswering,
} from '../../core/replica-presence.ts'
import { encodeRecord, isInSync } from '../../core/record.ts'
import type { NodeEngine } from '../engines/node-engine.ts'
import { giveUp } from '../../leases/volume-leases.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeStore } from '../store.ts'
import type { LeaseHolderClient } from '../leases/lease-holder-client.ts'
import type { Members } from '../peers/members.ts'
import type { ReplicaChecks } from '../peers/replica-checks.ts'

interface LossDeps {
  readonly engine: NodeEngine
  readonly definitions: VolumeStore
  readonly holders: LeaseHolderClient
  readonly members: Members
  readonly replicas: ReplicaChecks
}

/** Names the data and keys that no other member has, whether the others run now or not. */
export async function lostWith(
  { definitions, holders, members, replicas }: LossDeps,
  node: NodeId,
  signal: AbortSignal,
): Promise<string[]> {
  const losses = (await definitions.list({ signal })).map(async ({ id, name, keys = {} }) => {
    const { record } = await holders.leaseState(id, signal)
    const inSync = record ? replicas.checked({ id, record }).copies.filter(isInSync) : []
    const others = inSync.filter((copy) => copy.node !== node && copy.presence !== 'removed')
    const hasKey = (one: string): boolean => one !== node && !members.isRemoved(one)
    return [
      ...(inSync.some((copy) => copy.node === node) && others.length === 0
        ? [`the data of volume ${name}`]
        : []),
      ...(node in keys && !Object.keys(keys).some(hasKey) ? [`the key of volume ${name}`] : []),
    ]
  })
  return (await Promise.all(losses)).flat()
}

/**
 * Promotes a stale replica to be the one in sync.
 *
 * @param from - its node; by default the one with the most recent replica
 * @returns that replica, as it was recorded before
 */
export async function promoteStaleReplica(
  { engine, holders, replicas }: LossDeps,
  { volume, from }: { readonly volume: VolumeDefinition; readonly from: string | undefined },
  signal: AbortSignal,
): Promise<CheckedCopy> {
  const { id, name, belongsTo } = volume
  const choose = async () => {
    const record = await engine.status(id, { signal })
    await replicas.check({ id, record }, signal)
    return { record, chosen: chooseFallback(name, replicas.checked({ id, record }), from) }
  }
  // A request that is refused anyway must not interrupt a repair by taking the lease.
  await choose()
  const lease = await holders.acquire(volume, {}, signal).catch((cause: unknown) => {
    if (codeOf(cause) !== 'ERR_NODE_CONFLICT') throw cause
    const fix =
      belongsTo === undefined
        ? `end a mount that waits for it, or run mycelium volume unmount ${name} --force`
        : `stop ${belongsTo}`
    throw new ConflictError(`volume ${name} is in use (mycelium volume show ${name} says where)`, {
      cause,
      remedy: fix,
    })
  })
  try {
    const { record, chosen } = await choose()
    await lease.update(encodeRecord(acceptLoss(record, chosen.node)), { signal })
    return chosen
  } finally {
    await giveUp(lease)
  }
}

function chooseFallback(
  name: string,
  record: CheckedRecord,
  from: string | undefined,
): CheckedCopy {
  const usable = record.copies.find((copy) => isInSync(copy) && isAnswering(copy))
  if (usable) {
    throw new ConflictError(
      `volume ${name} has a replica in sync on ${usable.node}, so there is no loss to accept`,
    )
  }
  const chosen = fallbacksOf(record).find(({ node }) => from === undefined || node === from)
  if (chosen === undefined) {
    const where = from === undefined ? '' : ` on ${from}`
    throw new UsageError(
      `volume ${name} has no replica${where} to continue from: see mycelium volume show ${name}`,
    )
  }
  if (chosen.presence === 'present') return chosen
  throw new NotReadyError(`${chosen.node} does not answer for its replica of volume ${name}`, {
    fix: 'start that node, or choose another replica with --from',
  })
}
