/** The requests with which an authority promotes another node or changes its type. */
import {
  base64,
  codeOf,
  ConflictError,
  explainError,
  type NodeContext,
  NotReadyError,
} from '@mycelium/component'
import { PeerRequest } from '@mycelium/component/peers'
import { nodeTypesOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import { promotionView } from './commands.ts'
import type { PromotionReconciler } from './reconciler.ts'

const request = z.union([
  z.object({ type: z.enum(['promote', 'demote', 'auto', 'full-node-work']) }),
  z.object({ type: z.literal('certificate'), certificate: base64 }),
])
const response = z.object({
  promotion: promotionView.optional(),
  fullNodeWork: z.array(z.string()).optional(),
  error: z
    .object({ code: z.string(), message: z.string(), remedy: z.string().optional() })
    .optional(),
})
type Request = z.output<typeof request>
type Response = z.output<typeof response>

export const TYPE_CHANGES = new PeerRequest({
  name: 'node-types',
  summary: 'promote or demote the node, and change its type',
  callers: 'full-nodes',
  refusal: 'only authorities change other nodes',
  // A request of a later release becomes null, so that the response can name this node.
  request: request.nullable().catch(null),
  response,
  // A message holds one certificate, or a short list of work.
  limits: { messageBytesMax: 65_536, handlersMax: 4 },
  // A node shows a new certificate to its peers before it responds.
  timeoutMs: 30_000,
  responseTo: (error): Response => ({ error: { code: codeOf(error), ...explainError(error) } }),
})

export class PeerRpc implements Disposable {
  readonly #context: NodeContext
  readonly #promotion: PromotionReconciler
  readonly #served: Disposable

  constructor(context: NodeContext, promotion: PromotionReconciler) {
    this.#context = context
    this.#promotion = promotion
    this.#served = TYPE_CHANGES.serve(context, (asked, { from }) => this.#execute(from, asked))
  }

  /**
   * Sends a request to another node.
   *
   * @throws {NotReadyError} the node does not respond, or lacks something
   * @throws {ConflictError} the node refuses
   */
  async ask(node: NodeId, asked: Request, options: AbortOptions): Promise<Response> {
    const answer = await TYPE_CHANGES.ask(this.#context, node, asked, options).catch(
      (cause: unknown) => {
        options.signal?.throwIfAborted()
        throw this.#unreachable(node, cause)
      },
    )
    if (answer.error === undefined) return answer
    const { code, ...said } = answer.error
    throw code === 'ERR_NODE_NOT_READY' ? new NotReadyError(said) : new ConflictError(said)
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }

  async #execute(from: NodeId, asked: Request | null): Promise<Response> {
    const { membership, audit, workload } = this.#context
    if (asked === null) throw new ConflictError(`${membership.node} is too old: update it`)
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
          fix: 'start it and repeat this command; if it is lost, use mycelium revoke NODE',
        })
  }
}
