import { type Component, defineComponent, EXIT_CONFLICT } from '@mycelium/component'
import { PRIMARY_SERVICE } from '../state/service.ts'
import { addNodeTypes } from './cli.ts'
import { NODE_TYPE_COMMANDS, promotionView, type PromotionView } from './commands.ts'
import { PROMOTION_SETTINGS } from './settings.ts'

/** The component that promotes and demotes light nodes, and changes the types of nodes. */
export const nodeTypesComponent: Component = defineComponent({
  name: 'node-types',
  needs: [PRIMARY_SERVICE],
  // An authority may send a request at any time.
  starts: 'always',
  settings: { shape: PROMOTION_SETTINGS, sharing: 'network' },
  commands: NODE_TYPE_COMMANDS,
  cli: addNodeTypes,
  status: {
    fields: { promotion: promotionView.optional() },
    lines: ({ promotion }: { readonly promotion?: PromotionView }) => {
      if (promotion === undefined) return []
      const { isPromoted, reason, work } = promotion
      const left = isPromoted || work.length === 0 ? '' : `; still here: ${work.join(', ')}`
      return [['type', `light, ${isPromoted ? 'promoted' : 'demoted'} ${reason}${left}`]]
    },
  },
  words: {
    exitCodes: { ERR_IDENTITY_NODE_TYPE: EXIT_CONFLICT },
    sentences: {
      'the promotion has changed': ({ isPromoted, reason }) =>
        `this node is ${isPromoted ? 'promoted' : 'demoted'} ${reason}`,
    },
  },
  loadPeers: async () => [(await import('./peer-rpc.ts')).TYPE_CHANGES],
  load: async () => (await import('./running.ts')).createNodeTypes,
})
