/** The seed files in `status`. */
import * as z from 'zod'

/** This node's seed files at one witness. */
export const seedView = z.object({
  witness: z.string(),
  /** The Unix time of the last write in ms. */
  writtenAt: z.int().optional(),
  /** Why the files are not written. */
  failure: z.string().optional(),
  /** How many times a file has failed verification since the daemon started. */
  droppedCount: z.int(),
})
export type SeedView = z.infer<typeof seedView>

export function linesOf({
  witness,
  failure,
  droppedCount,
}: SeedView): (readonly [string, string])[] {
  const problems = [
    ...(failure === undefined ? [] : [`not written: ${failure}`]),
    ...(droppedCount === 0 ? [] : [`files dropped as invalid: ${droppedCount}`]),
  ]
  return problems.length === 0 ? [] : [['seeds', [witness, ...problems].join(', ')]]
}
