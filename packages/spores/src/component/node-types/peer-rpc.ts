/** The requests with which an authority promotes another node or changes its type. */
import {
  base64,
  codeOf,
  ConflictError,
  type NodeContext,
  NotReadyError,
  withRemedy,
} from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import { nodeTypesOf } from '@mycelium/identity'
import type { AbortOptions, MessageTransport, NodeId } from '@mycelium/interface'
import { withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import { promotionView } from './commands.ts'
import type { PromotionReconciler } from './reconciler.ts'

/** The time limit of a request. A node shows a new certificate to its peers before it responds. */
const REQUEST_MS_MAX = 30_000

const request = z.union([
  z.object({ type: z.enum(['promote', 'demote', 'auto', 'full-node-work']) }),
  z.object({ type: z.literal('certificate'), certificate: base64 }),
])
const response = z.object({
  promotion: promotionView.optional(),
  fullNodeWork: z.array(z.string()).optional(),
  error: z.object({ code: z.string(), message: z.string() }).optional(),
})
type PeerRequest = z.output<typeof request>
type PeerResponse = z.output<typeof response>

const [requests, responses] = [jsonCodec(request), jsonCodec(response)]

export class PeerRpc {
  readonly #context: NodeContext
  readonly #transport: MessageTransport
  readonly #promotion: PromotionReconciler

  constructor(context: NodeContext, transport: MessageTransport, promotion: PromotionReconciler) {
    this.#context = context
    this.#transport = transport
    this.#promotion = promotion
  }

  /**
   * Sends a request to another node.
   *
   * @throws {NotReadyError} the node does not respond, or lacks something
   * @throws {ConflictError} the node refuses
   */
  async ask(node: NodeId, asked: PeerRequest, { signal }: AbortOptions): Promise<PeerResponse> {
    const { clock } = this.#context
    const createError = (message: string): Error => new Error(message)
    const limit = { clock, ms: REQUEST_MS_MAX, createError, ...(signal && { signal }) }
    const bytes = await withTimeout(limit, (within) =>
      this.#transport.request(node, requests.encode(asked), { signal: within }),
    ).catch((cause: unknown) => {
      signal?.throwIfAborted()
      throw this.#unreachable(node, cause)
    })
    const answer = responses.decode(bytes, 'response')
    if (answer === undefined) throw this.#unreachable(node, undefined)
    if (answer.error === undefined) return answer
    const { code, message } = answer.error
    throw code === 'ERR_NODE_NOT_READY' ? new NotReadyError(message) : new ConflictError(message)
  }

  /** Handles a request of another node. A failure becomes part of the response. */
  async answer(from: NodeId, bytes: Uint8Array): Promise<Uint8Array> {
    try {
      return responses.encode(await this.#execute(from, requests.decode(bytes, 'request')))
    } catch (error) {
      return responses.encode({ error: { code: codeOf(error), message: withRemedy(error) } })
    }
  }

  async #execute(from: NodeId, asked: PeerRequest | undefined): Promise<PeerResponse> {
    const { membership, audit, workload } = this.#context
    if (membership.status().network?.authorities.includes(from) !== true) {
      throw new ConflictError('only authorities change other nodes')
    }
    if (asked === undefined) throw new ConflictError(`${membership.node} is too old: update it`)
    if (asked.type === 'full-node-work') {
      return { fullNodeWork: [...(workload?.fullNodeWork() ?? [])] }
    }
    audit.append({ event: `node-type:${asked.type}`, node: from })
    if (asked.type !== 'certificate')
      return { promotion: await this.#promotion.command(asked.type) }
    await nodeTypesOf(membership).accept(Buffer.from(asked.certificate, 'base64'), from)
    return {}
  }

  #unreachable(node: NodeId, cause: unknown): NotReadyError {
    return this.#context.fabric.peers.some(({ peer }) => peer === node)
      ? new NotReadyError(`${node} is connected but gave no answer`, {
          cause,
          fix: 'update it if it runs an earlier release, and repeat this command',
        })
      : new NotReadyError(`${node} is offline or unreachable`, {
          cause,
          fix: 'start it and repeat this command; if it is lost, use mycelium revoke',
        })
  }
}
