/** The requests of the full node that shuts the network down, to each machine and to itself. */
import { nodeId, SHUTDOWN_PHASES, withRemedy } from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import type { NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { shutdownReport } from '../commands.ts'

const texts = z.array(z.string()).readonly()
const nodes = z.array(nodeId.transform((id) => id as NodeId)).readonly()
const request = z.union([
  z.object({ type: z.literal('begin') }),
  z.object({
    type: z.literal('step'),
    phase: z.enum(SHUTDOWN_PHASES),
    nodes,
    running: nodes,
    hasMajority: z.boolean(),
  }),
  z.object({ type: z.literal('stop'), report: shutdownReport }),
])
const response = z.object({
  waits: texts.exactOptional(),
  problems: texts.exactOptional(),
  error: z.string().optional(),
})
export type ShutdownRequest = z.output<typeof request>
export type ShutdownResponse = z.output<typeof response>

export const SHUTDOWN = new PeerRequest({
  name: 'shutdown',
  summary: "stop the machine's guests and its daemon",
  callers: 'full-nodes',
  refusal: 'only full nodes shut the network down',
  request,
  response,
  // A message has a sentence for each guest, or the ids of all nodes.
  limits: { messageBytesMax: 1_048_576, handlersMax: 8 },
  auditAs: ({ type }) => (type === 'step' ? undefined : type),
  responseTo: (error): ShutdownResponse => ({ error: withRemedy(error) }),
})
