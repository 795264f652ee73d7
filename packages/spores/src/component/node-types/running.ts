import {
  implement,
  type MemberPromotion,
  type NodeContext,
  PROMOTIONS_HOOK,
  type RunningComponent,
} from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import type { PrimaryState } from '../state/running.ts'
import type { NODE_TYPE_COMMANDS } from './commands.ts'
import { PeerRpc } from './peer-rpc.ts'
import { PromotionReconciler } from './reconciler.ts'
import type { PromotionConfig } from './settings.ts'

/** The service under which a light node publishes a promotion that is not the default. */
const SERVICE = 'mycelium-promotion'

/** Creates the component. The code for commands is loaded when the first arrives. */
export async function createNodeTypes(
  context: NodeContext & PrimaryState,
  config: PromotionConfig,
): Promise<RunningComponent<typeof NODE_TYPE_COMMANDS>> {
  const self = context.membership.node
  const promotion = new PromotionReconciler(context, config)
  await promotion.open()
  const rpc = new PeerRpc(context, promotion)
  const promote =
    (type: 'promote' | 'demote' | 'auto') =>
    async ({ node = self }: { readonly node?: string | undefined }, options: AbortOptions) => {
      if (node === self) return { node, promotion: await promotion.command(type) }
      const { promoteOther } = await import('./handlers.ts')
      const deps = { ...context, rpc }
      return { node, promotion: await promoteOther(deps, { node: node as NodeId, type }, options) }
    }
  const own = (): MemberPromotion | undefined => {
    const { isPromoted, by, reason } = promotion.summary
    return by !== 'default' && promotion.isLight ? { isPromoted, reason } : undefined
  }
  return {
    start: ({ signal }) => promotion.start(signal),
    handlers: {
      'node.promote': promote('promote'),
      'node.demote': promote('demote'),
      'node.auto': promote('auto'),
      'node.type': async (input, options) => {
        const { changeType } = await import('./handlers.ts')
        await changeType({ ...context, rpc }, input, signalOnly(options))
        return { node: input.node, nodeType: input.nodeType }
      },
    },
    offers: () => {
      const { isPromoted, reason } = own() ?? {}
      if (reason === undefined) return []
      return [{ service: SERVICE, details: { promoted: [String(isPromoted)], reason: [reason] } }]
    },
    hooks: [
      implement(PROMOTIONS_HOOK, {
        takesWork: () => promotion.takesWork,
        all: () => new Map([...publishedIn(context), [self, own()]]),
      }),
    ],
    status: () => ({ fields: promotion.isLight ? { promotion: promotion.view } : {} }),
    [Symbol.asyncDispose]: async () => {
      rpc[Symbol.dispose]()
      await promotion[Symbol.asyncDispose]()
    },
  }
}

function publishedIn({ directory }: PrimaryState): (readonly [NodeId, MemberPromotion])[] {
  return directory.offersOf(SERVICE).map(({ node, details = {} }) => {
    const { promoted: [promoted] = [], reason: [reason = ''] = [] } = details
    return [node, { isPromoted: promoted !== 'false', reason }]
  })
}
