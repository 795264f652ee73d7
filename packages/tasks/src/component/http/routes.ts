/** The routes of the HTTP API of tasks. docs/how-to/tasks.md describes them. */
import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { UsageError } from '@mycelium/component'
import type { HeldBlob } from '../../by-hash/blob-store.ts'
import { nameOf } from '../../by-hash/manifest.ts'
import { BLOB_BYTES_MAX } from '../../constants.ts'
import { TaskBlobError, TaskLimitError } from '../../errors.ts'
import { mapInputs } from '../map-inputs.ts'
import type { SubmitterParts, TaskRequest } from '../submitter.ts'
import { parseQuery } from './query.ts'

/** The most inputs of one request to `map`. */
const MAP_INPUTS_MAX = 10_000
/** A hash with the end of its line, which may be CR LF. */
const LINE_BYTES_MAX = 66

export class NoRouteError extends UsageError {}

/** A request of a client with a grant. */
export interface Call extends SubmitterParts {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly namespace: string
  readonly signal: AbortSignal
}

/** Serves one request. If it rejects, the caller must end the response. */
export async function route(call: Call): Promise<void> {
  const { method, url = '' } = call.request
  const [, kind, hash, query = ''] = /^\/v1\/(\w+)(?:\/([0-9a-f]{64}))?(?:\?(.*))?$/.exec(url) ?? []
  await using held = new AsyncDisposableStack()
  const hold = (name: string): HeldBlob => held.use(holdOwn(call, name))
  const requestOf = (module: string): TaskRequest => {
    const { settings, copies } = parseQuery(new URLSearchParams(query))
    const files = copies.map(({ hash, path }) => ({ ...nameOf(hold(hash)), path }))
    return { namespace: call.namespace, settings, module: hold(module), files }
  }
  switch (`${method} ${kind}${hash ? '/HASH' : ''}`) {
    case 'POST blobs':
      return sendJson(call.response, 200, nameOf(held.use(await storeBody(call))))
    case 'GET blobs/HASH':
    case 'HEAD blobs/HASH':
      return await sendBlob(call, hold(`${hash}`))
    case 'POST run/HASH':
      return await run(call, requestOf(`${hash}`))
    case 'POST map/HASH':
      return await map(call, requestOf(`${hash}`), hold)
    default:
      throw new NoRouteError(
        'the routes are GET /v1/blobs/HASH, and POST /v1/blobs, /v1/run/HASH and /v1/map/HASH',
      )
  }
}

export function sendJson(response: ServerResponse, status: number, value: object): void {
  response.statusCode = status
  response.setHeader('content-type', 'application/json').end(`${JSON.stringify(value)}\n`)
}

async function run(call: Call, task: TaskRequest): Promise<void> {
  const { request, response, submitter, signal } = call
  using input = await storeBody(call)
  await using outcome = await submitter.run(task, input, signal)
  const { report, outputs } = outcome
  if (report.exitCode !== 0) return sendJson(response, 422, report)
  const [output] = outputs
  if (output === undefined || request.headers.accept?.includes('application/json'))
    return sendJson(response, 200, report)
  response.setHeader('mycelium-workers', (report.verified?.agreeing ?? [report.worker]).join(', '))
  await sendBlob(call, output)
}

async function map(call: Call, task: TaskRequest, hold: (hash: string) => HeldBlob): Promise<void> {
  const { response, submitter, signal } = call
  let text = ''
  for await (const chunk of bodyOf(call, MAP_INPUTS_MAX * LINE_BYTES_MAX)) text += chunk.toString()
  const hashes = text.match(/\S+/g) ?? []
  if (hashes.length > MAP_INPUTS_MAX || hashes.some((one) => !/^[0-9a-f]{64}$/.test(one)))
    throw new UsageError(`the body must have up to ${MAP_INPUTS_MAX} hashes, one on each line`)
  const inputs = hashes.map(hold)
  let doneCount = 0
  response.setMaxListeners(0).setHeader('content-type', 'application/x-ndjson')
  await mapInputs({ submitter, request: task, signal }, inputs, async (mapped) => {
    const line = JSON.stringify({ done: ++doneCount, total: inputs.length, ...mapped })
    if (!response.write(`${line}\n`)) await once(response, 'drain', { signal })
  })
  response.end()
}

/** A namespace has only the blobs that it has sent or computed, whatever else this node stores. */
function holdOwn({ blobs, namespace }: Call, hash: string): HeldBlob {
  const blob = blobs.hold(hash, namespace)
  if (blob === undefined) throw new TaskBlobError({ hash, why: 'send it to POST /v1/blobs' })
  return blob
}

async function storeBody(call: Call): Promise<HeldBlob> {
  return await call.blobs.put(call.namespace, bodyOf(call, BLOB_BYTES_MAX))
}

/** Yields the body. A refusal leaves the connection open, so that the client gets the reason. */
async function* bodyOf({ request, response, signal }: Call, max: number): AsyncGenerator<Buffer> {
  const check = (got: number): void => {
    if (got > max) throw new TaskLimitError('input bytes', { got, max })
  }
  check(Number(request.headers['content-length'] ?? 0))
  if (request.headers.expect !== undefined) response.writeContinue()
  let sizeBytes = 0
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    signal.throwIfAborted()
    check((sizeBytes += chunk.length))
    yield chunk
  }
}

async function sendBlob({ request, response, signal }: Call, blob: HeldBlob): Promise<void> {
  response.setHeader('content-type', 'application/octet-stream')
  response.setHeader('content-length', blob.sizeBytes)
  if (request.method === 'HEAD') response.end()
  else await pipeline(createReadStream(blob.file), response, { signal })
}
