/**
 * A volume's definition: the desired state that full nodes set. The actual size and the locations
 * of the replicas are in its lease record.
 */
import { nodeId, placementRules } from '@mycelium/component'
import type { PlacementRules } from '@mycelium/component/core'
import { jsonCodec, type RecordCodec } from '@mycelium/component/records'
import * as z from 'zod'
import { COPIES_MAX } from '../../constants.ts'
import { DATA_CLASSES, scrubResult, volumeName } from '../commands.ts'
import { snapshotListFields } from './snapshot-schemas.ts'
import { isOnCeph } from './volume-id.ts'

const volumeId = z.string().regex(/^[a-z0-9-]{1,64}$/)

/** The schema is loose, so fields that a later version adds survive an update by this one. */
const schema = z.looseObject({
  /** See {@link withVersion}. */
  version: z.literal([1, 2, 3]),
  name: volumeName,
  /** The volume's id in the engine. A later volume of the same name gets another id. */
  id: volumeId,
  createdAt: z.int(),
  copies: z.int().min(1).max(COPIES_MAX),
  dataClass: z.enum(DATA_CLASSES),
  on: z.array(nodeId),
  allow: z.array(nodeId),
  rules: placementRules.optional(),
  belongsTo: z.string().optional(),
  /** The key of an encrypted volume, sealed for each node that may use it, in base64. */
  keys: z.record(nodeId, z.string()).optional(),
  scrub: scrubResult.unwrap().extend({ at: z.int() }).optional(),
  /** True until the first content of a clone or a restored volume has been written. */
  isFilling: z.boolean().optional(),
  /** The id of that content, if its writing can be resumed. */
  fillId: z.string().optional(),
  /** An unfinished move: the id in the other engine, and up to where that is complete. */
  move: z.object({ id: volumeId, copiedBytes: z.int() }).optional(),
  /** The source of a finished move or the target of a cancelled one, until it is erased. */
  unusedId: volumeId.optional(),
  ...snapshotListFields(),
})

export type VolumeDefinition = z.output<typeof schema>

export const definitionCodec: RecordCodec<VolumeDefinition> = jsonCodec(schema)

/** Returns the definition with these rules instead of its own, and the version that they need. */
export function withRules(
  { rules: _, ...volume }: VolumeDefinition,
  rules: PlacementRules = {},
): VolumeDefinition {
  const hasRules = (rules.require ?? rules.prefer ?? rules.avoid ?? rules.sites) !== undefined
  return withVersion({ ...volume, ...(hasRules && { rules }) })
}

/**
 * Returns the definition with the lowest version that it needs: 2 with `require`, and 3 with Ceph.
 * A release ignores the versions that it could not obey.
 */
export function withVersion(volume: VolumeDefinition): VolumeDefinition {
  const hasCeph = idsOf(volume).some(isOnCeph)
  return { ...volume, version: hasCeph ? 3 : volume.rules?.require ? 2 : 1 }
}

/** Returns all ids under which the engines store data of the volume, its own last. */
export function idsOf({ id, move, unusedId }: VolumeDefinition): string[] {
  return [move?.id, unusedId, id].filter((one) => one !== undefined)
}
