import type { Settings } from '@mycelium/component'
import * as z from 'zod'
import { RULES } from './terms.ts'

const shape = {
  /**
   * The kinds of proposals that this node approves automatically. See
   * docs/explanation/governance.md.
   */
  autoApprove: z
    .array(z.enum(RULES, `must be of ${RULES.join(', ')}`), 'must be a list of texts')
    .default(['exclude-proven']),
}

export const CONSENSUS_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: {
    autoApprove: { localBecause: 'one authority could make every node approve its proposals' },
  },
}
