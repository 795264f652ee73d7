import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { codeOf, ForbiddenError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { listenOnOne, portsToTry } from '@mycelium/interface/net'
import { unlessAborted } from '@mycelium/interface/system'
import { TaskQueueFullError } from '../../errors.ts'
import type { TaskApiInit, TaskApiListener } from '../service.ts'
import { granteeOf, GrantStore } from '../store.ts'
import type { SubmitterParts } from '../submitter.ts'
import { NoRouteError, route, sendJson } from './routes.ts'

/** The most requests of one namespace that are served at once. Further ones get 429. */
const REQUESTS_MAX = 256
/** The most connections of one client, with or without a grant. Further ones are closed. */
const CONNECTIONS_MAX = 320
/** How long the body of a request may take, which is 256 MiB at 0.6 Mbit/s. */
const REQUEST_MS_MAX = 3_600_000
/** Probes find a guest that has rebooted, so that its tasks end. */
const KEEP_ALIVE_MS = 30_000

const STATUSES: Readonly<Record<string, number>> = {
  ERR_NODE_USAGE: 400,
  ERR_TASKS_MODULE: 400,
  ERR_NODE_FORBIDDEN: 403,
  ERR_TASKS_BLOB: 404,
  ERR_TASKS_LIMIT: 413,
  ERR_TASKS_TRAP: 422,
  ERR_TASKS_FAILED: 422,
  ERR_CONSENSUS_NO_RESULT: 422,
  ERR_TASKS_QUEUE_FULL: 429,
}

/** Serves the HTTP API of tasks. A client is known by its address, and needs a grant. */
export async function serveApi(parts: SubmitterParts, init: TaskApiInit): Promise<TaskApiListener> {
  const server = new ApiServer(parts, init)
  try {
    await server.listen()
  } catch (error) {
    await server[Symbol.asyncDispose]()
    throw error
  }
  return server
}

interface Exchange {
  readonly client: string
  readonly namespace: string
  readonly ended: AbortController
}

class ApiServer implements TaskApiListener {
  readonly #parts: SubmitterParts
  readonly #init: TaskApiInit
  readonly #grants: GrantStore
  readonly #following: ReturnType<GrantStore['follow']>
  readonly #server = createServer({
    requestTimeout: REQUEST_MS_MAX,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  })
  readonly #exchanges = new Set<Exchange>()
  readonly #handlers = new Set<Promise<void>>()
  readonly #connectionCounts = new Map<string, number>()

  constructor(parts: SubmitterParts, init: TaskApiInit) {
    this.#parts = parts
    this.#init = init
    this.#grants = new GrantStore(parts.context)
    this.#following = this.#grants.follow(() => this.#endRevoked())
    const handle = (request: IncomingMessage, response: ServerResponse): void => {
      const handled = this.#handle(request, response).finally(() => this.#handlers.delete(handled))
      this.#handlers.add(handled)
    }
    // With a listener for `checkContinue`, a refused client does not send its body.
    this.#server.on('request', handle).on('checkContinue', handle)
    this.#server.on('connection', (socket) => this.#count(socket))
    this.#server.on('error', () => {}) // `listen` rejects, and a failed accept loses one client.
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async listen(): Promise<void> {
    // The machine's firewall applies to the packets of guests too.
    const range = this.#parts.context.fixedPorts?.find(({ setting }) => setting === 'portRange')
    await listenOnOne(this.#server, portsToTry(range), this.#init.host)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close()
    this.#server.closeAllConnections()
    for (const { ended } of this.#exchanges) ended.abort(new Error('the node stops'))
    await Promise.all(this.#handlers)
    await this.#following[Symbol.asyncDispose]()
  }

  #count(socket: Socket): void {
    const [counts, client] = [this.#connectionCounts, socket.remoteAddress ?? '']
    const count = counts.get(client) ?? 0
    if (count >= CONNECTIONS_MAX) return void socket.destroy()
    counts.set(client, count + 1)
    socket.once('close', () => {
      const left = (counts.get(client) ?? 1) - 1
      if (left > 0) counts.set(client, left)
      else counts.delete(client)
    })
  }

  /** Never rejects. */
  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { socket } = request
    const [client, ended] = [socket.remoteAddress ?? '', new AbortController()]
    // The response to a pipelined request has no socket yet, and so gets no event of its own.
    const end = (): void => ended.abort(new Error('the client is gone'))
    socket.setMaxListeners(0).once('close', end)
    let exchange: Exchange | undefined
    try {
      await unlessAborted(this.#following.whole, ended.signal)
      const namespace = this.#admit(client)
      const others = [...this.#exchanges].filter((one) => one.namespace === namespace)
      if (others.length >= REQUESTS_MAX) throw new TaskQueueFullError('requests', REQUESTS_MAX)
      this.#exchanges.add((exchange = { client, namespace, ended }))
      await route({ ...this.#parts, request, response, namespace, signal: ended.signal })
    } catch (error) {
      const cause: unknown = ended.signal.aborted ? ended.signal.reason : error
      if (codeOf(cause) === ForbiddenError.kind.code) this.#auditRefusal(client, cause)
      if (!socket.destroyed) this.#fail(response, cause)
    } finally {
      socket.off('close', end)
      request.resume()
      if (exchange) this.#exchanges.delete(exchange)
    }
  }

  /** Returns the client's namespace. */
  #admit(client: string): string {
    const caller = this.#init.callerAt(client)
    if (caller === undefined) throw new ForbiddenError('only projects, VMs and pods submit tasks')
    const [namespace, name] = [this.#grants.namespaceOf(caller), granteeOf(caller)]
    if (namespace !== undefined) return namespace
    throw new ForbiddenError(`${name} may not submit tasks`, {
      remedy: `mycelium task grant ${name}`,
    })
  }

  #auditRefusal(address: string, error: unknown): void {
    const known = this.#init.callerAt(address)
    const caller = known ? `guest ${granteeOf(known)}` : '(unknown guests)'
    const reason = `refused: ${messageOf(error)}`
    const entry = { event: 'tasks:request', address, reason, detail: { caller } }
    this.#parts.context.auditRefusal?.(caller, entry)
  }

  #endRevoked(): void {
    for (const { client, ended } of this.#exchanges) {
      try {
        this.#admit(client)
      } catch (error) {
        ended.abort(error)
      }
    }
  }

  #fail(response: ServerResponse, thrown: unknown): void {
    const code = codeOf(thrown)
    // Any other error is one of this machine, and may name its files.
    const isForClient =
      /^ERR_(?:TASKS|NODE|CONSENSUS|LEASE)_/.test(code) && code !== 'ERR_NODE_FAILED'
    if (!isForClient)
      this.#parts.context.logger.log('warn', 'a request for tasks failed', {
        error: String(thrown),
      })
    const error = isForClient
      ? { code, message: messageOf(thrown) }
      : { code: 'ERR_NODE_FAILED', message: 'the node has failed: see its log' }
    const known = thrown instanceof NoRouteError ? 404 : STATUSES[code]
    if (!response.headersSent) sendJson(response, known ?? (isForClient ? 503 : 500), { error })
    else if (response.hasHeader('content-length')) response.destroy()
    else response.end(`${JSON.stringify({ error })}\n`)
  }
}
