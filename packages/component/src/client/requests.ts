/** Lets the command line see the requests of whichever client runs in its process. */
import { channel } from 'node:diagnostics_channel'

export interface ClientRequest {
  /** Of the node that is asked. */
  readonly socket: string
  readonly name: string
  readonly waitsFor: string | undefined
  readonly answer: Promise<unknown>
}

const CHANNEL = 'mycelium:request'

export function publishRequest(request: ClientRequest): void {
  channel(CHANNEL).publish(request)
}

/** Calls `listener` for each request that begins, until the result is disposed of. */
export function onRequest(listener: (request: ClientRequest) => void): Disposable {
  const requests = channel(CHANNEL)
  // SAFETY: only `publishRequest` publishes there.
  const subscriber = listener as (message: unknown) => void
  requests.subscribe(subscriber)
  return { [Symbol.dispose]: () => void requests.unsubscribe(subscriber) }
}
