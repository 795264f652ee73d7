/** Method definitions, independent of the transport. */
import type { IncomingHttpHeaders } from 'node:http'
import type { Message } from './message.ts'

/** The context of one call. */
export interface Call {
  /** The request headers, including the client's metadata. */
  readonly headers: IncomingHttpHeaders
  /** Aborts when the call ends, including when the client cancels it. */
  readonly signal: AbortSignal
}

export interface StreamingCall<Request, Response> extends Call {
  /** The client's messages, until it half-closes. Iteration pauses while {@link isFull}. */
  readonly requests: AsyncIterable<Request>
  send(response: Response): void
  /** True if the client is not keeping up. Further sends are buffered without limit. */
  readonly isFull: boolean
  /** Resolves when the send buffer has drained or the call has ended. */
  drained(): Promise<void>
}

/** A method handler with its message types. Create one with {@link unary} or {@link streaming}. */
export type Method = {
  readonly request: Message<unknown, never>
  readonly response: Message<unknown, unknown>
} & (
  | { readonly type: 'unary'; answer(request: unknown, call: Call): unknown }
  | { readonly type: 'streaming'; run(call: StreamingCall<unknown, unknown>): Promise<void> }
)

/** Methods by path, such as `/csi.v1.Identity/Probe`. */
export type Methods = Readonly<Record<string, Method>>

/** Declares a method with one request and one response. */
export function unary<Request, Response>(
  request: Message<Request, never>,
  response: Message<unknown, Response>,
  answer: (request: Request, call: Call) => NoInfer<Response> | Promise<NoInfer<Response>>,
): Method {
  return { type: 'unary', request, response, answer }
}

/**
 * Declares a method that streams in either or both directions. The call ends when `run` settles.
 */
export function streaming<Request, Response>(
  request: Message<Request, never>,
  response: Message<unknown, Response>,
  run: (call: StreamingCall<Request, NoInfer<Response>>) => Promise<void>,
): Method {
  return { type: 'streaming', request, response, run }
}
