/**
 * The rules by which a running guest passes from one lease to the next, without I/O.
 * `docs/explanation/adr/0079-a-standby-fences-the-active-host.md` has the reasons.
 */
import type { CheckpointName, FencingEpoch, NodeId } from '@mycelium/interface'
import type { LastLease } from '../disk/disk-state.ts'
import { IN_SYNC_MAX, type VmRecord } from '../vm-record.ts'

/**
 * Returns the record with which a host asks for the lease of a running guest. Its members stay,
 * because they have all released output until that host releases more. They include a standby that
 * asks, which has to retry if the outcome is unknown.
 *
 * @param lasts - whether the new lease lasts
 */
export function recordOfSuccessor({ epoch, record }: LastLease, lasts: boolean): VmRecord {
  const { isLasting, ...rest } = record
  const former = isLasting === true && { formerEpoch: record.formerEpoch ?? String(epoch) }
  return { ...rest, ...former, ...(lasts && { isLasting: true }) }
}

/**
 * Returns true if a standby may ask for the lease without waiting for it to expire. It never
 * deposes a host that it has not followed, such as another standby that was quicker. Nor does it
 * depose one that waits for a standby: that host has outlived their link, and has the newer memory.
 */
export function maySeize(
  { epoch, record }: LastLease,
  active: { readonly followed: FencingEpoch | undefined; readonly isDown: boolean },
): boolean {
  return active.isDown && epoch === active.followed && record.isWaiting !== true
}

/**
 * Returns the record that the target of a migration takes over with the transferred lease. It names
 * a source that stays as a standby, since that has the final checkpoint like all other members.
 */
export function withStayingSource(record: VmRecord): VmRecord {
  const { departure, inSync } = record
  if (departure?.isStaying !== true || inSync.length >= IN_SYNC_MAX) return record
  return { ...record, inSync: [...new Set([...inSync, departure.node])].sort() }
}

/**
 * Returns the standbys that go on protecting a guest when `self` takes it over. Only a live
 * migration leaves them all with the same checkpoint. After a failure, waiting for them would
 * prolong the outage.
 *
 * @param isTransferred - whether the former host has transferred the lease to `self`
 */
export function standbysKept(
  { departure, inSync }: VmRecord,
  { self, isTransferred }: { readonly self: NodeId; readonly isTransferred: boolean },
): readonly NodeId[] {
  return departure !== undefined && isTransferred ? inSync.filter((id) => id !== self) : []
}

/**
 * Returns true if the guest is being migrated to `self`, and no other standby goes on from its last
 * checkpoint. The target then need not know whether it gets the lease by the transfer, and it need
 * not track its memory before it loads the checkpoint. So both can happen at the same time.
 */
export function isSoleTarget({ departure, inSync }: VmRecord, self: NodeId): boolean {
  return departure?.to === self && departure.isStaying !== true && inSync.every((id) => id === self)
}

/**
 * Returns the checkpoint that `self` may load as soon as it has it, because the guest is paused
 * there for a migration to `self` alone.
 */
export function finalCheckpointFor(
  { epoch, record }: LastLease,
  self: NodeId,
): CheckpointName | undefined {
  const counter = record.departure?.checkpoint
  const isFinal = counter !== undefined && isSoleTarget(record, self) && record.inSync.length > 0
  return isFinal ? { fencing: epoch, counter } : undefined
}

/**
 * Returns true if a host that has given up or lost the lease, and has kept the guest, may take the
 * lease back. That is so until a successor has committed an update, before which it releases
 * nothing.
 *
 * @param epochs - the leases under which this copy of the guest has run on the host
 */
export function mayReturn(
  { epoch, record }: LastLease,
  { self, epochs }: { readonly self: NodeId; readonly epochs: readonly FencingEpoch[] },
): boolean {
  if (record.state === 'stopped') return false
  if (record.departure?.node === self) return true
  return epochs.some((held) => held === epoch || String(held) === record.formerEpoch)
}

/**
 * Returns the hosts of which one must have ended its process before a VM whose lease has expired
 * counts as ended. The guest may be serving until then. If there is none, the expiry is enough.
 *
 * @param holder - the node that got the lease last, unless it has released it
 */
export function hostsThatCanEnd(record: VmRecord, holder: NodeId | undefined): readonly NodeId[] {
  const { state, isLasting, inSync, formerEpoch } = record
  if (state === 'stopped' || isLasting !== true || inSync.length === 0) return []
  if (holder !== undefined) return [...new Set([holder, ...inSync])]
  // A host releases its lease once its guest is gone. The guest of a former host may still run.
  return formerEpoch === undefined ? [] : inSync
}
