/** The note on this node's disk that a replacement of its key has begun. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { nodeId, readStateFile, writeStateFile } from '@mycelium/component'
import * as z from 'zod'
import { REPLACEMENT_FILE } from './constants.ts'
import type { Context } from './context.ts'

const schema = z.object({
  former: nodeId,
  next: nodeId,
  /** The shared state forgets these two when the former id is revoked. */
  name: z.string().optional(),
  labels: z.array(z.string()),
})

export type Replacement = z.output<typeof schema>

const pathOf = ({ folder }: Context): string => join(folder, REPLACEMENT_FILE)

export async function readReplacement(context: Context): Promise<Replacement | undefined> {
  const bytes = await readStateFile(pathOf(context))
  return bytes && schema.parse(JSON.parse(Buffer.from(bytes).toString()))
}

export function writeReplacement(context: Context, replacement: Replacement): Promise<void> {
  return writeStateFile(pathOf(context), JSON.stringify(replacement))
}

export function removeReplacement(context: Context): Promise<void> {
  return rm(pathOf(context), { force: true })
}
