/** What full nodes want of a volume. Where its copies are, and how large, is in its lease. */
import { nodeId, NotReadyError } from '@mycelium/component'
import { openSealed, sealForNode } from '@mycelium/identity'
import { jsonCodec, type RecordCodec } from '@mycelium/spores/component'
import * as z from 'zod'
import { COPIES_MAX } from '../constants.ts'
import { DATA_CLASSES, scrubResult, volumeName } from './commands.ts'

/** Loose: what a later version adds outlives a change by this one. */
const schema = z.looseObject({
  version: z.literal(1),
  name: volumeName,
  /** For the engine. No later volume of this name has the same. */
  id: z.string().regex(/^[a-z0-9-]{1,64}$/),
  createdAt: z.int(),
  copies: z.int().min(1).max(COPIES_MAX),
  dataClass: z.enum(DATA_CLASSES),
  on: z.array(nodeId),
  allow: z.array(nodeId),
  belongsTo: z.string().optional(),
  /** Of an encrypted one: its key, sealed for each node that may use it, in base64. */
  keys: z.record(nodeId, z.string()).optional(),
  scrub: scrubResult.unwrap().extend({ at: z.int() }).optional(),
})

export type VolumeDefinition = z.output<typeof schema>

export const definitionCodec: RecordCodec<VolumeDefinition> = jsonCodec(schema)

export interface KeyHolder {
  readonly self: string
  readonly seed: Uint8Array
}

const purposeOf = ({ id }: VolumeDefinition): string => `key of volume ${id}`

/** None if it is not encrypted. @throws {NotReadyError} it is not sealed for this node */
export function keyOf(
  definition: VolumeDefinition,
  { self, seed }: KeyHolder,
): Uint8Array | undefined {
  if (definition.keys === undefined) return undefined
  const sealed = definition.keys[self]
  if (sealed !== undefined)
    return openSealed(Buffer.from(sealed, 'base64'), { seed, purpose: purposeOf(definition) })
  throw new NotReadyError(`this node has not got the key of volume ${definition.name} yet`, {
    fix: 'try again while a full node runs that has it',
  })
}

/** With the key for these nodes, and for no others. */
export function sealedFor(
  definition: VolumeDefinition,
  key: Uint8Array,
  nodes: readonly string[],
): VolumeDefinition {
  const seal = (node: string): string =>
    definition.keys?.[node] ??
    Buffer.from(sealForNode(key, { node, purpose: purposeOf(definition) })).toString('base64')
  return { ...definition, keys: Object.fromEntries(nodes.map((node) => [node, seal(node)])) }
}
