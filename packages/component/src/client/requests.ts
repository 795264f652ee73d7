/** Lets the command line observe the requests of any client in its process. */
import { channel } from 'node:diagnostics_channel'

export interface ClientRequest {
  /** The admin socket that the request goes to. */
  readonly socket: string
  readonly name: string
  readonly waitsFor: string | undefined
  readonly answer: Promise<unknown>
}

const CHANNEL = 'mycelium:request'

export function publishRequest(request: ClientRequest): void {
  channel(CHANNEL).publish(request)
}

/** Calls `listener` for each new request until the result is disposed of. */
export function onRequest(listener: (request: ClientRequest) => void): Disposable {
  const requests = channel(CHANNEL)
  // SAFETY: only `publishRequest` publishes on this channel.
  const subscriber = listener as (message: unknown) => void
  requests.subscribe(subscriber)
  return { [Symbol.dispose]: () => void requests.unsubscribe(subscriber) }
}
