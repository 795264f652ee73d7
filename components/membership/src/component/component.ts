import { type Component, defineComponent } from '@mycelium/component'
import { addAudit } from './cli/audit.ts'
import { addMembership } from './cli/membership.ts'
import { addToken } from './cli/token.ts'
import { MEMBERSHIP_WORDS } from './words.ts'

/** The command line of membership. The node executes its commands, which need no component. */
export const membershipComponent: Component = defineComponent({
  name: 'node-membership',
  cli: (program, act) => {
    for (const add of [addMembership, addToken, addAudit]) add(program, act)
  },
  words: MEMBERSHIP_WORDS,
})
