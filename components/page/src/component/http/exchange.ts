/** One request with its response, and how to read and write JSON in it. */
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2'
import { UsageError } from '@mycelium/component'
import { readWhole } from '@mycelium/interface/streams'

/** The objects of HTTP/1.1 have the same methods, as far as they are used here. */
export interface Exchange {
  readonly request: Http2ServerRequest
  readonly response: Http2ServerResponse
  /** The client's address. */
  readonly address: string
  /** Aborts when the response has ended or the client is gone. */
  readonly signal: AbortSignal
  /** Restarts the time after which an idle connection is closed. */
  readonly keepOpen: () => void
  /** Notes that the client has a valid key, so that no newer connection displaces its own. */
  readonly recognize: () => void
}

/** Rejects with `ERR_NODE_USAGE` if the body is too long, or is no JSON. */
export async function readJson({ request }: Exchange, bytesMax: number): Promise<unknown> {
  const tooLong = (): Error => new UsageError(`a request may have at most ${bytesMax} bytes`)
  // The stream stays open after a refusal, so that the client gets its reason.
  const body = await readWhole(request.iterator({ destroyOnReturn: false }), bytesMax, tooLong)
  try {
    return JSON.parse(body.toString())
  } catch {
    // The parser's message quotes the text, which may be secret.
    throw new UsageError('the body must be JSON')
  }
}

export function sendJson({ response }: Exchange, status: number, value: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value))
}
