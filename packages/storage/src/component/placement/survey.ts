/** Reads all volumes and measures all nodes, for `capacity` and `rebalance`. */
import { isTestCopy } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { type CheckedRecord, isAnswering } from '../../core/replica-presence.ts'
import { MEASURED_MAX } from '../../core/placement/placement.ts'
import type { KnownNode } from '../../core/placement/plan-volume.ts'
import { copyOn } from '../../core/record.ts'
import type { SurveyedVolume } from '../../core/placement/what-if.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { guestNameOf } from '../definitions/guest-name.ts'

export interface VolumeSurvey extends SurveyedVolume {
  readonly definition: VolumeDefinition
}

/** Returns the volumes that have replicas, in the order of their names, without test copies. */
export async function surveyVolumes(
  deps: VolumeDeps,
  signal: AbortSignal,
): Promise<VolumeSurvey[]> {
  const { definitions, holders, replicas, members } = deps
  const found: { readonly definition: VolumeDefinition; readonly record: CheckedRecord }[] = []
  const silent = new Set<NodeId>()
  for (const definition of await definitions.list({ signal })) {
    const { id } = definition
    if (isTestCopy(guestNameOf(definition) ?? '')) continue
    const { record } = await holders.leaseState(id, signal)
    if (record === undefined || record.clients) continue
    await replicas.check({ id, record }, signal, silent)
    found.push({ definition, record: replicas.checked({ id, record }) })
  }
  if (found.length === 0) return []
  const records = found.map(({ record }) => record)
  const { measured, writtenShares } = await measureNodes(deps, records, signal)
  return found.map(({ definition, record }) => {
    const { belongsTo, isFilling, rollback } = definition
    const own = record.copies.map(({ node }) => node)
    const isSilent = (node: NodeId): boolean =>
      record.copies.some((copy) => copy.node === node && !isAnswering(copy))
    const holding = members
      .describe(own)
      .map((one): KnownNode => (isSilent(one.node) ? { ...one, presence: 'away' } : one))
    const others = measured.filter(({ node }) => !own.includes(node))
    const share = Math.min(1, ...own.flatMap((node) => writtenShares.get(node) ?? []))
    return {
      definition,
      record,
      wish: members.wishOf(definition),
      nodes: members.checkRules(definition, [...holding, ...others]),
      writtenBytes: Math.ceil(share * record.sizeBytes),
      isOwned: belongsTo !== undefined,
      isChanging: Boolean(isFilling ?? rollback ?? definition.move) || own.some(members.drainOf),
    }
  })
}

/**
 * Asks all reachable nodes for their free space, and for the share of their replicas that has been
 * written. A node reports only the total, so all its replicas count as equally full.
 */
async function measureNodes(
  { members, rpc }: VolumeDeps,
  records: readonly CheckedRecord[],
  signal: AbortSignal,
): Promise<{ measured: KnownNode[]; writtenShares: Map<NodeId, number> }> {
  const all = members.describe(members.serving)
  const measured: KnownNode[] = []
  const writtenShares = new Map<NodeId, number>()
  const askShare = async ({ node }: KnownNode): Promise<void> => {
    const stored = records.filter((record) => copyOn(record, node))
    const bytes = stored.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
    if (bytes === 0) return
    // Nodes of older releases do not answer this.
    const room = await rpc.ask(node, { type: 'room' }, signal).catch(() => undefined)
    if (room) writtenShares.set(node, Math.max(0, 1 - room.unwrittenBytes / bytes))
  }
  for (let at = 0; at < all.length; at += MEASURED_MAX) {
    const answered = await members.measure(all.slice(at, at + MEASURED_MAX), signal)
    await Promise.all(answered.map(askShare))
    measured.push(...answered)
  }
  signal.throwIfAborted()
  return { measured, writtenShares }
}
