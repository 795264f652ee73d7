import { type ConfigOf, wholeNumber } from '@mycelium/component'
import * as z from 'zod'

export const STATE_SETTINGS = {
  /** Most nodes that vote on the state of the network: odd, so that none is for nothing. */
  voters: z
    .union([z.literal(1), z.literal(3), z.literal(5), z.literal(7)], 'must be 1, 3, 5 or 7')
    .default(5),
  /** A voter that is silent for so long is replaced, if another can take its place. */
  replaceVoterSeconds: wholeNumber(5, 86_400).default(60),
}

export type StateConfig = ConfigOf<typeof STATE_SETTINGS>
