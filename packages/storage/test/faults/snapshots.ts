/** Takes snapshots under the workloads, and checks them after faults. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import type { VolumeSnapshot } from '../../src/index.ts'
import type { Machine } from './machine.ts'
import type { Rig } from './rig.ts'
import type { Durable } from './users.ts'

export interface HeldSnapshot {
  readonly snapshot: VolumeSnapshot
  /** The hash of its content on each node, right after it was taken. */
  readonly hashes: Readonly<Record<string, string>>
  /** What the workloads had been told was durable before it was taken. */
  readonly durable: Durable
}

/** Takes a snapshot while the workloads run, and checks that it is equal on all replicas. */
export async function holdSnapshot({ id, owner, users }: Rig): Promise<HeldSnapshot> {
  for (;;) {
    const durable = { ...users.durable }
    const snapshot = await owner.order('takeSnapshot', randomUUID())
    // With more rounds in between, fio may have reused an area that `durable` names.
    if (users.durable.rounds > durable.rounds + 1) continue
    const hashes = await owner.order('hashSnapshot', id, snapshot)
    assert.equal(new Set(Object.values(hashes)).size, 1, 'the snapshot differs between replicas')
    return { snapshot, hashes, durable }
  }
}

/** Checks that each replica that took the snapshot still has it, with the same content. */
export async function checkUnchanged(
  { id }: Rig,
  reader: Machine,
  held: HeldSnapshot,
): Promise<void> {
  const hashes = await reader.order('hashSnapshot', id, held.snapshot)
  for (const [node, hash] of Object.entries(held.hashes))
    assert.equal(hashes[node], hash, `the snapshot on ${node} has changed`)
}

/** Rolls the closed volume back, and has the workloads verify what was durable at the snapshot. */
export async function checkContent(rig: Rig, owner: Machine, held: HeldSnapshot): Promise<void> {
  await rig.attach(owner)
  await owner.order('rollBack', held.snapshot)
  await owner.order('detach')
  await rig.verify(owner, held.durable)
}
