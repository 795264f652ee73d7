/** Serves a gRPC method as JSON over HTTP/1.1, in the format of grpc-gateway 1. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { GrpcError, malformed, type Status, STATUSES } from './errors.ts'
import type { Method } from './method.ts'
import { REQUEST_BYTES_MAX, type ServeInit } from './serve-grpc.ts'
import { PlainCall, StreamCall } from './stream-call.ts'

/** The HTTP status for each gRPC status. All others map to 500. */
const HTTP_STATUSES: Partial<Record<Status, number>> = {
  INVALID_ARGUMENT: 400,
  OUT_OF_RANGE: 400,
  FAILED_PRECONDITION: 400,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  ABORTED: 409,
  RESOURCE_EXHAUSTED: 429,
  UNIMPLEMENTED: 501,
  UNAVAILABLE: 503,
  DEADLINE_EXCEEDED: 504,
}

/**
 * Handles one HTTP request, whose body is a single request message. A streaming method writes a
 * line `{"result": ...}` for each response. Never rejects.
 *
 * @param method - `undefined` if no method exists at this path
 */
export async function answerJson(
  method: Method | undefined,
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
  { requestBytesMax = REQUEST_BYTES_MAX }: ServeInit = {},
): Promise<void> {
  const { headers, url = '' } = request
  response.setHeader('content-type', 'application/json')
  try {
    if (method === undefined) throw new GrpcError('UNIMPLEMENTED', `${url} is not served here`)
    // The limit is doubled because base64 and field names make JSON longer.
    const decoded = method.request.fromJson(await jsonOf(request, 2 * requestBytesMax), 0)
    if (method.type === 'unary') {
      const answer = await method.answer(decoded, new PlainCall(headers, response))
      response.end(JSON.stringify(method.response.toJson(answer)))
      return
    }
    const encode = (one: unknown): string =>
      `${JSON.stringify({ result: method.response.toJson(one) })}\n`
    await method.run(new StreamCall({ headers, requests: [decoded], out: response, encode }))
    response.end()
  } catch (error) {
    fail(response, GrpcError.of(error))
  }
}

async function jsonOf(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes <= bytesMax) chunks.push(chunk)
  }
  if (bytes > bytesMax) {
    throw new GrpcError('RESOURCE_EXHAUSTED', `a body of ${bytes} bytes, at most ${bytesMax}`)
  }
  try {
    return bytes === 0 ? {} : JSON.parse(Buffer.concat(chunks).toString())
  } catch {
    throw malformed('it is not JSON')
  }
}

function fail(response: ServerResponse, { status, message }: GrpcError): void {
  const [code, httpCode] = [STATUSES.indexOf(status), HTTP_STATUSES[status] ?? 500]
  if (response.headersSent) {
    const error = { grpc_code: code, http_code: httpCode, message }
    response.end(`${JSON.stringify({ error })}\n`)
  } else response.writeHead(httpCode).end(JSON.stringify({ error: message, message, code }))
}
