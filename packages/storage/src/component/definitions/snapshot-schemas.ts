/** The schemas of snapshots, which volumes and VMs share. */
import { nodeId } from '@mycelium/component'
import * as z from 'zod'
import { SNAPSHOT_REASONS, type SnapshotEntry } from '../../core/snapshot-list.ts'

export const snapshotName = z.lazy(() =>
  z.string().regex(/^[a-z0-9][\w.-]{0,63}$/i, 'must be 1 to 64 letters, digits, ".", "_" and "-"'),
)

export const snapshotId = z.lazy(() => z.string().regex(/^[0-9a-f]{16}$/))

const snapshotEntry: z.ZodType<SnapshotEntry> = z.lazy(() =>
  z.looseObject({
    id: snapshotId,
    name: snapshotName,
    time: z.int(),
    reason: z.enum(SNAPSHOT_REASONS),
    sizeBytes: z.int().optional(),
    details: z.unknown().optional(),
  }),
)

/** Returns the fields of a definition that make it a `SnapshotList`. */
export const snapshotListFields = () => ({
  snapshots: z.array(snapshotEntry).optional(),
  rollback: z.object({ to: snapshotId, undo: snapshotId }).optional(),
})

export const snapshotView = z.lazy(() =>
  z.object({
    id: z.string(),
    name: z.string(),
    /** When it was taken, in milliseconds since 1970. */
    time: z.int(),
    reason: z.enum(SNAPSHOT_REASONS),
    sizeBytes: z.int(),
    /** The machines that have just confirmed that they have it. Without one, it cannot be used. */
    nodes: z.array(nodeId),
    /** It is true if the data is in Ceph, and the machines only reach it. */
    isOnCeph: z.literal(true).optional(),
    details: z.unknown().optional(),
  }),
)

/** A snapshot, as commands return it. */
export type SnapshotView = z.output<typeof snapshotView>
