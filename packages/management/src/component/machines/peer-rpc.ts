/** The requests between the manager of a drain and the drained machine. */
import { ConflictError, isDrained, NotReadyError, withRemedy } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import { beginDrain, mayReboot } from '../../core/drain-steps.ts'
import { loss } from './commands.ts'
import type { Context } from './context.ts'
import { checkReboot, requestReboot } from './systemd.ts'

const REQUEST_MS_MAX = 30_000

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
  /** The one request that any member may send: its own system shuts down. */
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
type PeerRequest = z.output<typeof request>
type PeerResponse = z.output<typeof response>

const [requests, responses] = [jsonCodec(request), jsonCodec(response)]

/**
 * Sends a request to a node, which may be this one.
 * @throws {NotReadyError} the node does not respond, or refuses
 */
export async function ask(
  context: Context,
  node: NodeId,
  asked: PeerRequest,
  { signal }: AbortOptions,
): Promise<PeerResponse> {
  const { clock, peers, membership } = context
  const question = requests.encode(asked)
  const limit = { clock, ms: REQUEST_MS_MAX, ...(signal && { signal }) }
  const bytes = await withTimeout(limit, (within) =>
    node === membership.node
      ? answer(context, node, question, { signal: within })
      : peers.request(node, question, { signal: within }),
  ).catch(() => signal?.throwIfAborted())
  const said = bytes ? responses.decode(bytes, 'response') : undefined
  if (said === undefined) {
    const fix = 'start it, or update it if it runs an earlier release'
    throw new NotReadyError(`${node} gives no answer`, { fix })
  }
  if (said.error !== undefined) throw new NotReadyError(`${node}: ${said.error}`)
  return said
}

/** Handles a request. A failure becomes part of the response. */
export async function answer(
  context: Context,
  from: NodeId,
  bytes: Uint8Array,
  options: AbortOptions,
): Promise<Uint8Array> {
  try {
    const asked = requests.decode(bytes, 'request')
    if (asked === undefined) throw new ConflictError('it is too old for this request: update it')
    return responses.encode(await execute(context, from, asked, options))
  } catch (error) {
    return responses.encode({ error: withRemedy(error) })
  }
}

async function execute(
  context: Context,
  from: NodeId,
  asked: PeerRequest,
  options: AbortOptions,
): Promise<PeerResponse> {
  const { membership, workload, store, audit, bootId, runId } = context
  const { node } = membership
  if (asked.type === 'shutdown') {
    const wish = { node: from, purpose: asked.type, isForGood: false, before: asked.runId }
    await store.change((now) => beginDrain(now, { ...wish, accepted: [] }) ?? now, options)
    return {}
  }
  if (membership.status().network?.authorities.includes(from) !== true)
    throw new ConflictError('only full nodes manage machines')
  const machine = { bootId, runId, isClosed: isDrained(workload?.drainOf?.(node)) }
  if (asked.type === 'check-reboot') await checkReboot()
  else if (asked.type === 'reboot') {
    if (!mayReboot(await store.read(options), node, bootId)) return { machine }
    audit.append({ event: 'machine:reboot', node: from })
    await requestReboot(context.paths, bootId)
  } else {
    const departure = { ...asked.departure, node, scope: 'machine' } as const
    if (asked.type === 'inspect')
      return { machine, duties: await workload?.beforeLeaving?.(departure, options) }
    if (asked.type === 'resume') return { waits: await workload?.resume?.(departure, options) }
    await workload?.drain?.(departure, options)
  }
  return { machine }
}
