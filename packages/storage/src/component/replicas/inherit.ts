/** Takes over the replicas that the records list under this node's former id. */
import type { NodeId } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import { copyOn, encodeRecord, type VolumeRecord, withRenamed } from '../../core/record.ts'
import { giveUp } from '../../leases/volume-leases.ts'
import { idsOf, type VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { MAINTENANCE_TTL_MS } from '../leases/open-volumes.ts'

/** How long an owner gets to record the move. It goes on with a recorded move by itself. */
const RECORD_MS = 2_000

/** Returns what it still waits for. Each volume takes one write of its record. */
export async function inheritReplicas(
  deps: VolumeDeps,
  former: NodeId,
  signal: AbortSignal,
): Promise<string[]> {
  const volumes = (await deps.definitions.list({ signal })).flatMap((volume) =>
    idsOf(volume).map((id) => ({ ...volume, id })),
  )
  const waits = volumes.map(async (volume) =>
    (await inherit(deps, volume, former, signal)) ? [] : `its replica of volume ${volume.name}`,
  )
  return (await Promise.all(waits)).flat()
}

/** Returns true once the record needs no change. */
async function inherit(
  deps: VolumeDeps,
  volume: VolumeDefinition,
  former: NodeId,
  signal: AbortSignal,
): Promise<boolean> {
  const { self, holders, logger } = deps
  const { holder, record } = await holders.leaseState(volume.id, signal)
  if (record === undefined || !isDue(record, former, self)) return true
  try {
    if (holder === undefined) await rename(deps, volume.id, former, signal)
    else {
      // Only the owner may write the record of an open volume.
      const renamed = { from: former, to: self }
      const staying = withRenamed(record, renamed).copies.filter(({ isLeaving }) => !isLeaving)
      const nodes = staying.map(({ node }) => node)
      const job = { type: 'move', nodes, renamed } as const
      await within(RECORD_MS, signal, (until) => holders.perform(volume, job, until))
    }
  } catch (error) {
    const fields = { volume: volume.name, why: String(error) }
    logger.log('debug', 'a replica may not be inherited yet', fields)
  }
  return !isDue((await holders.leaseState(volume.id, signal)).record, former, self)
}

const isDue = (record: VolumeRecord | undefined, former: NodeId, self: NodeId): boolean =>
  copyOn(record, former)?.isLeaving === false && copyOn(record, self) === undefined

async function rename(
  { self, engine }: VolumeDeps,
  id: string,
  former: NodeId,
  signal: AbortSignal,
): Promise<void> {
  const lease = await engine.acquire(id, { ttlMs: MAINTENANCE_TTL_MS, wait: false, signal })
  try {
    const record = await engine.status(id, { signal })
    if (isDue(record, former, self))
      await lease.update(encodeRecord(withRenamed(record, { from: former, to: self })), { signal })
  } finally {
    await giveUp(lease)
  }
}
