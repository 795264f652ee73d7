import { type CommandSpecs, nameOfNode, NODE_TYPES, nodeId } from '@mycelium/component'
import * as z from 'zod'

export const promotionView = z.lazy(() =>
  z.object({
    /** True if the light node takes new work. */
    isPromoted: z.boolean(),
    by: z.enum(['default', 'command', 'thresholds']),
    /** The words that follow "promoted" or "demoted", including what the node lacks. */
    reason: z.string(),
    /** The VMs and volume replicas that the node has now. */
    work: z.array(z.string()),
  }),
)
export type PromotionView = z.output<typeof promotionView>

const promotionCommand = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['node'],
  silenceMs: 45_000,
  /** Without `node`, the command concerns this node. */
  input: z.lazy(() => z.object({ node: nodeId.optional() })),
  output: z.lazy(() => z.object({ node: nodeId, name: nameOfNode, promotion: promotionView })),
} as const

export const NODE_TYPE_COMMANDS = {
  'node.promote': {
    summary: 'Let a light node take work',
    access: { role: 'admin', on: 'network' },
    ...promotionCommand,
  },
  'node.demote': {
    summary: 'Keep new work off a light node',
    access: { role: 'admin', on: 'network' },
    ...promotionCommand,
  },
  'node.auto': {
    summary: "Let a light node's thresholds promote and demote it",
    access: { role: 'admin', on: 'network' },
    ...promotionCommand,
  },
  'node.type': {
    summary: 'Make a node a full node or a light node',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['node', 'nodeType', 'force'],
    waitsFor: 'the node to change its type',
    silenceMs: 180_000,
    input: z.lazy(() =>
      z.object({
        node: nodeId,
        nodeType: z.enum(NODE_TYPES).exclude(['hypha']),
        /** Makes a full node a light one even if the network needs it as a full node. */
        force: z.boolean().default(false),
      }),
    ),
    output: z.lazy(() =>
      z.object({ node: nodeId, name: nameOfNode, nodeType: z.enum(NODE_TYPES) }),
    ),
  },
} as const satisfies CommandSpecs
