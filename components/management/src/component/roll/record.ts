/** What the stored records of all rolls have in common. */
import * as z from 'zod'
import type { Roll } from '../../core/roll.ts'

/** Why the next try has not begun. It has a `fix` if it may wait for ever. */
export interface RollWait {
  readonly reason: string
  readonly fix?: string | undefined
}

export interface RollRecord {
  readonly roll: Roll
  /** The names of the losses that the user has accepted. */
  readonly accepted: readonly string[]
  readonly wait?: RollWait | undefined
}

/** The objects are loose, so that fields of later versions survive an update. */
export const rollFields = {
  roll: z.looseObject({
    target: z.int(),
    finished: z.int(),
    step: z.looseObject({ id: z.string(), node: z.string(), target: z.int() }).optional(),
    stop: z.looseObject({ node: z.string(), reason: z.string() }).optional(),
  }),
  accepted: z.array(z.string()),
  wait: z.looseObject({ reason: z.string(), fix: z.string().optional() }).optional(),
}
