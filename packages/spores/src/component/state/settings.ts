import { type ConfigOf, wholeNumber } from '@mycelium/component'
import * as z from 'zod'

export const STATE_SETTINGS = {
  /**
   * The maximum number of voters of the shared state. It is odd, because an even count tolerates no
   * more failures.
   */
  voters: z
    .union([z.literal(1), z.literal(3), z.literal(5), z.literal(7)], 'must be 1, 3, 5 or 7')
    .default(5),
  /** How long a voter may be unreachable before it is replaced, if a replacement exists. */
  replaceVoterSeconds: wholeNumber(5, 86_400).default(60),
}

export type StateConfig = ConfigOf<typeof STATE_SETTINGS>
