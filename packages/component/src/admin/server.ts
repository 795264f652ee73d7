/** The daemon's admin HTTP server: commands, health checks and metrics. */
import { once } from 'node:events'
import { chmod, chown, unlink } from 'node:fs/promises'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { makeFolders } from '@mycelium/disk'
import type { AbortOptions } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'
import { isAnswering } from '@mycelium/interface/net'
import { readWhole } from '@mycelium/interface/streams'
import type { ComponentOutline } from '../services/component-loader.ts'
import type { Metric } from '../core/metric.ts'
import type { NodeNames } from '../core/node-names.ts'
import { AlreadyRunningError, UsageError } from '../errors.ts'
import { PortError } from '../machine/port-error.ts'
import type { Authenticate, CallAs, RemoteCaller } from '../commands/remote-caller.ts'
import type { Check } from '../contract/running-component.ts'
import { checkedCommand, type NodeCommand } from '../host/checked-command.ts'
import type { ExecuteOptions } from '../host/execute.ts'
import { METRICS_TYPE, renderMetrics } from '../host/metrics.ts'
import type { Composition } from './composition.ts'
import type { ConversationInit } from './conversation.ts'
import { failure, type FailureResponse, remoteFailure } from './failure.ts'
import { namesHeaderFor } from './names-header.ts'
import { COMPONENT_PATH } from './routes.ts'
import { StreamLimit } from './stream-limit.ts'

/** The maximum size of a request body. The largest body is an identity backup. */
export const BODY_BYTES_MAX = 1_048_576
/** The maximum number of concurrent connections. */
const CONNECTIONS_MAX = 64
/** The time limit for receiving a whole request. */
const REQUEST_MS_MAX = 10_000
/** Readable and writable for the owner and for the group. */
const SOCKET_MODE = 0o660

export interface AdminDeps {
  readonly composition: Composition
  /** The components from the network. Its composition replaces the one above. */
  readonly network?: {
    readonly composition: Composition
    outlineOf(name: string, options: AbortOptions): Promise<ComponentOutline | undefined>
    supplyFor(command: string, options: AbortOptions): Promise<void>
  }
  /** Executes a command. `signal` aborts when the client disconnects. */
  execute(command: NodeCommand, options: ExecuteOptions): Promise<unknown>
  checks(): readonly Check[]
  metrics(): readonly Metric[]
  /** Returns the names of the nodes, which commands take instead of ids. */
  names?(): NodeNames
  /** Returns the names for output, if those also cover former members. */
  shownNames?(): NodeNames
}

export interface AdminInit {
  readonly socket: string
  readonly version: string
  /** The group that may use the socket in addition to its owner. */
  readonly groupId?: number
  /** Port of `/metrics`, `/livez` and `/readyz` on 127.0.0.1. */
  readonly metricsPort?: number
}

/**
 * The admin interface: HTTP on a Unix socket. Anyone who can open the socket has full control of
 * this node, so the file mode is the only access control.
 */
export interface AdminServer extends AsyncDisposable {
  /** The port on which metrics are served, if any. */
  readonly metricsPort: number | undefined
}

/**
 * Starts the admin server. A stale socket file is replaced.
 *
 * Rejects with `ERR_NODE_ALREADY_RUNNING` if another process listens on it, or with a system error.
 */
export async function startAdminServer(deps: AdminDeps, init: AdminInit): Promise<AdminServer> {
  const { socket, version, groupId, metricsPort } = init
  await makeFolders(dirname(socket), 0o750)
  if (await isAnswering(socket)) throw new AlreadyRunningError(socket)
  await unlink(socket).catch(ignoring('ENOENT'))
  const server = listener((request, response) =>
    serve(request, response, { ...deps, version, isLocal: true }),
  )
  const limit = new StreamLimit()
  const conversations = takeConversations(server, deps, async (request) => ({
    headers: namesHeaderFor(request, deps),
    admit: () => void limit.add(request.socket),
    failureOf: (error) => failure(error, compositionOf(deps)),
  }))
  const mask = process.umask(0o177) // keeps others out until the mode is set
  try {
    await once(server.listen({ path: socket }), 'listening')
  } finally {
    process.umask(mask)
  }
  if (groupId !== undefined) await chown(socket, -1, groupId).catch(ignorePermission)
  await chmod(socket, SOCKET_MODE)
  const metrics =
    metricsPort === undefined
      ? undefined
      : listener((request, response) =>
          serve(request, response, { ...deps, version, isLocal: false }),
        )
  if (metrics) {
    metrics.listen({ host: '127.0.0.1', port: metricsPort })
    await once(metrics, 'listening').catch(async (cause: NodeJS.ErrnoException) => {
      await closed(server) // it would keep the process alive
      throw new PortError('metricsPort', cause)
    })
  }
  const address = metrics?.address()
  return {
    metricsPort: typeof address === 'object' ? address?.port : undefined,
    [Symbol.asyncDispose]: async () => {
      for (const one of conversations) one.destroy()
      await Promise.all([closed(server), metrics && closed(metrics)])
    },
  }
}

export interface RemoteDeps extends AdminDeps {
  readonly authenticate: Authenticate
  /** Throws if the caller may not run this command with any input. */
  screen(name: string, caller: RemoteCaller): void
}

/** Serves only the commands on a server that the network reaches, each with its caller. */
export function serveRemote(server: Server, deps: RemoteDeps): void {
  limitRequests(server)
  const take = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { headers, admit, failureOf } = await receiveRemote(request, deps)
    const closing = () => ({ ...headers, connection: 'close' })
    await respond(response, { headers: closing, failureOf }, (options) => {
      const caller = admit()
      if (request.method !== 'POST') throw new UsageError('commands take POST')
      return runCommand(commandIn(request), request, deps, { ...options, caller })
    })
  }
  server.on('request', (request, response) => {
    take(request, response).catch(() => response.destroy()) // it must not end the daemon
  })
  // Only screened callers count, so that strangers cannot use up the limit.
  const limit = new StreamLimit()
  takeConversations(server, deps, (request) =>
    receiveRemote(request, deps, (caller) => {
      const name = commandIn(request)
      if (!deps.composition.commands.get(name)?.spec.isStreamed)
        throw new UsageError(`${name} is not streamed: it takes POST, not CONNECT`)
      limit.add(request.socket, caller)
    }),
  )
}

/** Returns the function that runs the commands of components with a protocol of their own. */
export function callerCommands(deps: Omit<RemoteDeps, 'authenticate'>): CallAs {
  return async (caller, { name, input, ...options }) => {
    try {
      screenName(deps, name, caller)
      const command = checkedCommand(deps.composition, name, await input(), deps.names?.())
      const request = { traceparent: undefined }
      return { result: (await deps.execute(command, { ...options, caller, request })) ?? {} }
    } catch (thrown) {
      return { error: remoteFailure(thrown, deps.composition).error }
    }
  }
}

function screenName(deps: Omit<RemoteDeps, 'authenticate'>, name: string, by: RemoteCaller): void {
  if (!deps.composition.commands.has(name)) throw new UsageError('there is no such command')
  deps.screen(name, by)
}

/** How a request is treated, given who has sent it. */
interface Reception extends Pick<ConversationInit, 'headers' | 'lingerMs'> {
  /** Returns the caller, of which the local socket has none, or throws its refusal. */
  readonly admit: () => RemoteCaller | undefined
  readonly failureOf: (error: unknown) => FailureResponse
}

const commandIn = ({ url = '' }: IncomingMessage): string => url.replace(COMMAND_PATH, '')

const traceOf = ({ headers }: IncomingMessage): ExecuteOptions['request'] => ({
  traceparent: headers['traceparent'],
})

/**
 * Authenticates and screens a request before its input is read. It never rejects.
 * @param check - is a further step of the screening, so its refusal is audited too
 */
async function receiveRemote(
  request: IncomingMessage,
  deps: RemoteDeps,
  check?: (caller: RemoteCaller) => void,
): Promise<Reception> {
  const headers = {}
  const screen = async (): Promise<RemoteCaller> => {
    const { caller, headers: own } = await deps.authenticate(request)
    Object.assign(headers, own)
    screenName(deps, commandIn(request), {
      name: caller.name,
      address: caller.address,
      admit: (rule, input) => caller.admit(rule, input),
      screen: (rule) => {
        caller.screen(rule)
        check?.(caller)
        // Any key may run the commands about itself, even if it may read nothing.
        if (rule.on !== 'self') Object.assign(headers, namesHeaderFor(request, deps))
      },
    })
    return caller
  }
  const [screened] = await Promise.allSettled([screen()])
  return {
    headers,
    lingerMs: REQUEST_MS_MAX,
    admit: () => {
      if (screened.status === 'rejected') throw screened.reason
      return screened.value
    },
    failureOf: (thrown) => remoteFailure(thrown, deps.composition),
  }
}

/**
 * Handles CONNECT requests.
 * @returns the open streams, which closing the server does not close
 */
function takeConversations(
  server: Server,
  deps: AdminDeps,
  receive: (request: IncomingMessage) => Promise<Reception>,
): ReadonlySet<Socket> {
  const open = new Set<Socket>()
  const take = async (request: IncomingMessage, socket: Socket, head: Buffer): Promise<void> => {
    const { admit, ...reception } = await receive(request)
    const begin: ConversationInit['begin'] = () => {
      const caller = admit()
      return async (input, options) => {
        const command = checkedCommand(deps.composition, commandIn(request), input, deps.names?.())
        return await deps.execute(command, { ...options, caller, request: traceOf(request) })
      }
    }
    const { serveConversation } = await import('./conversation.ts')
    if (!socket.destroyed) await serveConversation(socket, { ...reception, head, begin })
  }
  server.on('connect', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    open.add(socket.on('close', () => open.delete(socket)).on('error', () => {}))
    take(request, socket, head).catch(() => socket.destroy()) // the client has disconnected
  })
  return open
}

/**
 * Ignores `EPERM`. A service user cannot assign the socket to a group that it is not in, and then
 * only that user has access.
 */
function ignorePermission({ code, message }: NodeJS.ErrnoException): void {
  if (code !== 'EPERM') throw new Error(message)
}

function listener(
  handle: (request: IncomingMessage, response: ServerResponse) => Promise<void>,
): Server {
  const server = createServer((request, response) => {
    void handle(request, response)
  })
  server.maxConnections = CONNECTIONS_MAX
  limitRequests(server)
  return server
}

function limitRequests(server: Server): void {
  server.requestTimeout = REQUEST_MS_MAX
  server.headersTimeout = REQUEST_MS_MAX
}

async function readBody(request: IncomingMessage): Promise<string> {
  const tooLong = (): Error => new UsageError(`the body must have at most ${BODY_BYTES_MAX} bytes`)
  return (await readWhole(request, BODY_BYTES_MAX, tooLong)).toString()
}

async function closed(server: Server): Promise<void> {
  await new Promise<void>((resolve) => {
    server.close(() => {
      resolve()
    })
    server.closeAllConnections()
  })
}

interface Serving extends AdminDeps {
  readonly version: string
  /** True on the Unix socket, which accepts commands, unlike the metrics port. */
  readonly isLocal: boolean
}

interface Answer {
  readonly status: number
  readonly type: string
  readonly text: string
}

const COMMAND_PATH = '/v1/commands/'
const compositionOf = ({ network, composition }: AdminDeps): Composition =>
  network?.composition ?? composition
const plainText = (status: number, text: string): Answer => ({ status, type: 'text/plain', text })
const json = (status: number, value: unknown): Answer => ({
  status,
  type: 'application/json',
  text: `${JSON.stringify(value)}\n`,
})

async function serve(
  request: IncomingMessage,
  response: ServerResponse,
  serving: Serving,
): Promise<void> {
  const headers = () => (serving.isLocal ? namesHeaderFor(request, serving) : {})
  const failureOf = (error: unknown) => failure(error, compositionOf(serving))
  await respond(response, { headers, failureOf }, (options) => answerTo(request, serving, options))
}

async function respond(
  response: ServerResponse,
  {
    headers,
    failureOf,
  }: Pick<Reception, 'failureOf'> & { readonly headers: () => Reception['headers'] },
  work: (options: AbortOptions) => Promise<Answer>,
): Promise<void> {
  const gone = new AbortController()
  response.once('close', () => gone.abort(new Error('the client disconnected')))
  let answer: Answer
  try {
    answer = await work({ signal: gone.signal })
  } catch (thrown) {
    const { status, error } = failureOf(thrown)
    answer = json(status, { error })
  }
  const { status, type, text } = answer
  response.writeHead(status, {
    'content-type': type,
    'content-length': Buffer.byteLength(text),
    ...headers(),
  })
  response.end(text)
}

async function answerTo(
  request: IncomingMessage,
  serving: Serving,
  options: AbortOptions,
): Promise<Answer> {
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://localhost')
  const { method } = request
  if (pathname.startsWith(COMMAND_PATH) && serving.isLocal) {
    if (method !== 'POST') return json(405, notFound('commands take POST'))
    return await runCommand(pathname.slice(COMMAND_PATH.length), request, serving, options)
  }
  if (method !== 'GET') return json(405, notFound(`${pathname} takes GET`))
  if (pathname.startsWith(COMPONENT_PATH) && serving.isLocal) {
    const outline = await serving.network?.outlineOf(pathname.slice(COMPONENT_PATH.length), options)
    return outline ? json(200, outline) : json(404, notFound('there is no such component'))
  }
  switch (pathname) {
    case '/livez':
      return plainText(200, 'ok\n')
    case '/readyz':
      return readiness(serving.checks(), searchParams.has('verbose'))
    case '/metrics':
      return { status: 200, type: METRICS_TYPE, text: renderMetrics(serving.metrics()) }
    case '/openapi.json':
      if (serving.isLocal) {
        const { openApiDocument } = await import('./openapi.ts')
        return json(200, openApiDocument(serving.version, compositionOf(serving)))
      }
  }
  return json(404, notFound(`there is no ${pathname}`))
}

function notFound(message: string): object {
  return { error: { code: 'ERR_NODE_USAGE', message } }
}

function readiness(checks: readonly Check[], isVerbose: boolean): Answer {
  const isReady = checks.every(({ ok }) => ok)
  const lines = checks.map(({ name, ok, message }) => `[${ok ? '+' : '-'}] ${name}: ${message}`)
  const summary = isReady ? 'ok' : 'not ready'
  return plainText(isReady ? 200 : 503, `${[...(isVerbose ? lines : []), summary].join('\n')}\n`)
}

async function runCommand(
  name: string,
  request: IncomingMessage,
  serving: AdminDeps,
  options: ExecuteOptions,
): Promise<Answer> {
  const { execute, names, network } = serving
  // The body comes first, since a fetch may outlast the time limit of a request.
  const body = await readBody(request)
  await network?.supplyFor(name, options)
  const composition = compositionOf(serving)
  if (!composition.commands.has(name)) return json(404, notFound('there is no such command'))
  let given: unknown
  try {
    given = body === '' ? {} : JSON.parse(body)
  } catch (cause) {
    throw new UsageError('the body must be JSON', { cause })
  }
  const command = checkedCommand(composition, name, given, names?.())
  return json(200, (await execute(command, { ...options, request: traceOf(request) })) ?? {})
}
