/** The requests between the manager of a drain and the drained machine. */
import { NotReadyError, withRemedy } from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { loss } from './commands.ts'
import type { Context } from './context.ts'

const texts = z.array(z.string()).readonly()
const request = z.union([
  z.object({
    type: z.enum(['inspect', 'drain', 'resume']),
    departure: z.object({
      state: z.enum(['maintenance', 'shutdown', 'for-good', 'resuming']),
      accepted: texts,
      moved: texts,
    }),
  }),
  z.object({ type: z.literal('check-reboot') }),
  z.object({ type: z.literal('reboot') }),
  z.object({ type: z.literal('shutdown'), runId: z.uuid() }),
])
const duty = z.object({
  holders: texts,
  needed: z.int(),
  candidates: texts,
  waitsFor: z.string(),
  loss,
  id: z.string().optional(),
})
const response = z.object({
  machine: z.object({ bootId: z.uuid(), runId: z.uuid(), isClosed: z.boolean() }).optional(),
  duties: z.array(duty).readonly().optional(),
  waits: texts.optional(),
  error: z.string().optional(),
})
export type MachineRequest = z.output<typeof request>
export type MachineResponse = z.output<typeof response>

export const MACHINES = new PeerRequest({
  name: 'machines',
  summary: 'inspect, drain, resume and reboot the machine',
  callers: 'full-nodes',
  refusal: 'only full nodes manage machines',
  exceptions: [
    {
      summary: 'ask to be drained because its own system shuts down',
      callers: 'members',
      matches: ({ type }) => type === 'shutdown',
    },
  ],
  request,
  response,
  // A message holds the duties that only one machine knows.
  limits: { messageBytesMax: 1_048_576, handlersMax: 8 },
  timeoutMs: 30_000,
  responseTo: (error): MachineResponse => ({ error: withRemedy(error) }),
})

/**
 * Sends a request to a node, which may be this one.
 * @throws {NotReadyError} the node does not respond, or refuses
 */
export async function ask(
  context: Context,
  node: NodeId,
  asked: MachineRequest,
  options: AbortOptions,
): Promise<MachineResponse> {
  const said = await MACHINES.ask(context, node, asked, options).catch(
    () => void options.signal?.throwIfAborted(),
  )
  if (said === undefined) {
    const fix = 'start it, or update it if it runs an earlier release'
    throw new NotReadyError(`${node} gives no answer`, { fix })
  }
  if (said.error !== undefined) throw new NotReadyError(`${node}: ${said.error}`)
  return said
}
