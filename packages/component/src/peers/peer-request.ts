import type { AbortOptions, MessageTransport, NodeId } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import type { ZodType } from 'zod'
import { NotReadyError, UsageError } from '../errors.ts'
import type { NodeContext } from '../contract/node-context.ts'
import { jsonCodec, type RecordCodec } from '../records/record-store.ts'
import {
  eventOf,
  type PeerDeclaration,
  type PeerDeps,
  type PeerException,
  type PeerRule,
  refusalOf,
  type TransportDeps,
  type TransportLimits,
} from '../contract/peer-rule.ts'

const TIMEOUT_MS = 10_000

export interface PeerRequestSpec<Request, Response> extends PeerRule {
  /** The schema of its JSON, or a codec for another format. */
  readonly request: ZodType<Request> | RecordCodec<Request>
  readonly response: ZodType<Response> | RecordCodec<Response>
  /** The requests that have another rule. The first that matches counts. */
  readonly exceptions?: readonly (PeerException & { matches(request: Request): boolean })[]
  /** The size limit of a message, and of the requests that one peer may have under way. */
  readonly limits?: TransportLimits
  /** @default 10_000 */
  readonly timeoutMs?: number
  /**
   * Returns the words under which the node that acts audits a request, such as `restart`.
   * @default only refusals are audited
   */
  auditAs?(request: Request): string | undefined
  /**
   * Turns a failure or a refusal into a response, or throws to pass it on.
   * @default the caller gets `ERR_TRANSPORT_REFUSED`, with only the code of the error
   */
  responseTo?(error: unknown): Response
}

/** Answers a request that its rule allows. `signal` aborts when the caller has gone. */
export type PeerHandler<Request, Response> = (
  request: Request,
  caller: { readonly from: NodeId; readonly signal: AbortSignal },
) => Promise<Response> | Response

export type PeerRequestDeps = PeerDeps & TransportDeps & Pick<NodeContext, 'clock'>

/** A request that one node sends to another, or to itself. */
export class PeerRequest<Request, Response> implements PeerDeclaration {
  readonly carrier = 'transport'
  readonly spec: PeerRequestSpec<Request, Response>
  readonly #requests: RecordCodec<Request>
  readonly #responses: RecordCodec<Response>
  /** The handler of each node that serves it, by that node's transport. */
  readonly #handlers = new WeakMap<MessageTransport, PeerHandler<Request, Response>>()

  constructor(spec: PeerRequestSpec<Request, Response>) {
    this.spec = spec
    this.#requests = codecOf(spec.request)
    this.#responses = codecOf(spec.response)
  }

  /** Returns the transport, whose `peers` are the nodes that are connected. */
  transportOf(deps: TransportDeps): MessageTransport {
    return deps.transport(this.spec.name, this.spec.limits)
  }

  /** Answers it on this node, until the result is disposed of. */
  serve(deps: PeerRequestDeps, handler: PeerHandler<Request, Response>): Disposable {
    const transport = this.transportOf(deps)
    const end = transport.handle((from, bytes, { signal }) =>
      this.#answer(deps, handler, bytes, { from, signal }),
    )
    this.#handlers.set(transport, handler)
    return {
      [Symbol.dispose]: () => {
        this.#handlers.delete(transport)
        end()
      },
    }
  }

  /**
   * Sends it to a node, which may be this one. Rejects as `MessageTransport.request` does, after
   * the time limit, or with `ERR_NODE_NOT_READY` if the response is malformed. This node's own
   * handler passes its errors on as they are.
   */
  async ask(
    deps: PeerRequestDeps,
    node: NodeId,
    request: Request,
    { timeoutMs, ...options }: AbortOptions & { readonly timeoutMs?: number } = {},
  ): Promise<Response> {
    const [transport, bytes] = [this.transportOf(deps), this.#requests.encode(request)]
    const ms = timeoutMs ?? this.spec.timeoutMs ?? TIMEOUT_MS
    const answer = await withTimeout({ ...options, clock: deps.clock, ms }, (signal) => {
      if (node !== transport.self) return transport.request(node, bytes, { signal })
      const handler = this.#handlers.get(transport)
      if (!handler) throw new NotReadyError(`this node does not answer ${this.spec.name} now`)
      return unlessAborted(this.#answer(deps, handler, bytes, { from: node, signal }), signal)
    })
    const response = this.#responses.decode(answer, 'response')
    if (response === undefined) throw new NotReadyError(`the response of ${node} is malformed`)
    return response
  }

  async #answer(
    deps: PeerRequestDeps,
    handler: PeerHandler<Request, Response>,
    bytes: Uint8Array,
    caller: Parameters<PeerHandler<Request, Response>>[1],
  ): Promise<Uint8Array> {
    const { spec } = this
    try {
      const request = this.#requests.decode(bytes, 'request')
      const exception =
        request === undefined ? undefined : spec.exceptions?.find((one) => one.matches(request))
      const refusal = refusalOf(
        deps,
        exception ? { ...exception, name: spec.name } : spec,
        caller.from,
      )
      if (refusal) throw refusal
      if (request === undefined) throw new UsageError('it is too old for this request: update it')
      const what = spec.auditAs?.(request)
      if (what !== undefined)
        deps.audit.append({ event: eventOf(spec), node: caller.from, detail: { what } })
      return this.#responses.encode(await handler(request, caller))
    } catch (error) {
      if (!spec.responseTo) throw error
      return this.#responses.encode(spec.responseTo(error))
    }
  }
}

export function codecOf<Value>(format: ZodType<Value> | RecordCodec<Value>): RecordCodec<Value> {
  return 'safeParse' in format ? jsonCodec(format) : format
}
