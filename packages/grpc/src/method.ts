/** What a server offers, whatever carries its messages. */
import type { IncomingHttpHeaders } from 'node:http'
import type { Message } from './message.ts'

export interface Call {
  /** With the caller's metadata. */
  readonly headers: IncomingHttpHeaders
  /** Aborts when the call is over, also because its caller has given up. */
  readonly signal: AbortSignal
}

export interface StreamingCall<Request, Response> extends Call {
  /** They end when the caller has sent its last. None is given while {@link isFull}. */
  readonly requests: AsyncIterable<Request>
  send(response: Response): void
  /** The caller is behind: who sends on takes memory without a bound. */
  readonly isFull: boolean
  /** Resolves when it is full no more, or over. */
  drained(): Promise<void>
}

export type Method = {
  readonly request: Message<unknown, never>
  readonly response: Message<unknown, unknown>
} & (
  | { readonly type: 'unary'; answer(request: unknown, call: Call): unknown }
  | { readonly type: 'streaming'; run(call: StreamingCall<unknown, unknown>): Promise<void> }
)

/** By path, as `/csi.v1.Identity/Probe`. */
export type Methods = Readonly<Record<string, Method>>

/** One request, one response. */
export function unary<Request, Response>(
  request: Message<Request, never>,
  response: Message<unknown, Response>,
  answer: (request: Request, call: Call) => NoInfer<Response> | Promise<NoInfer<Response>>,
): Method {
  return { type: 'unary', request, response, answer }
}

/** Any number of both. The call ends when `run` settles. */
export function streaming<Request, Response>(
  request: Message<Request, never>,
  response: Message<unknown, Response>,
  run: (call: StreamingCall<Request, NoInfer<Response>>) => Promise<void>,
): Method {
  return { type: 'streaming', request, response, run }
}
