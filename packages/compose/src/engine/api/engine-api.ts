/** A client for the Docker engine's HTTP API, over any stream. */
import { addAbortListener, setMaxListeners } from 'node:events'
import { Agent, type ClientRequest, type IncomingMessage, request } from 'node:http'
import { addAbortSignal, type Duplex, Readable } from 'node:stream'
import { quoteForeign } from '@mycelium/interface/errors'
import { readWhole } from '@mycelium/interface/streams'
import { LineReader } from '../../core/engine-api/engine-output.ts'
import { EngineRefusedError, EngineUnreachableError } from '../../errors.ts'

/** Opens a connection to the engine. The stream must support half-close. */
export type ConnectEngine = (options: { readonly signal: AbortSignal }) => Promise<Duplex>

type Route = `${'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE'} /${string}`

interface EngineRequest {
  readonly query?: Readonly<Record<string, string>>
  readonly headers?: Readonly<Record<string, string>>
  readonly json?: object
  readonly tar?: AsyncIterable<Uint8Array>
}

/** The API version of Docker 25, and the oldest that Docker 29 supports. */
const VERSION = 'v1.44'
/**
 * The maximum size of a buffered response. The largest is the deploy state, at 200 bytes a file.
 */
const ANSWER_BYTES_MAX = 128 * 2 ** 20
/**
 * The keep-alive time. A handshake costs an emulated guest more than a request, but an idle
 * connection wakes it.
 */
const IDLE_MS = 5000

/** A pool of keep-alive connections to the engine. */
export class EngineConnections extends Agent {
  readonly #connect: ConnectEngine
  readonly #timers = new WeakMap<Duplex, NodeJS.Timeout>()

  constructor(connect: ConnectEngine) {
    super({ keepAlive: true, maxFreeSockets: 4 })
    this.#connect = connect
  }

  override createConnection(
    options: object,
    done: (error: Error | null, stream: Duplex) => void,
  ): undefined {
    const { wanted } = options as { wanted: AbortSignal }
    // Use a separate signal, because the connection outlives the request that opens it.
    const connecting = new AbortController()
    const listening = addAbortListener(wanted, () => connecting.abort(wanted.reason))
    this.#connect({ signal: connecting.signal })
      .finally(() => listening[Symbol.dispose]())
      .then(
        (stream) => {
          done(null, stream.resume())
        },
        done as (error: unknown) => void,
      )
  }

  override keepSocketAlive(stream: Duplex): boolean {
    this.#timers.set(stream, setTimeout(() => stream.destroy(), IDLE_MS).unref())
    return true
  }

  override reuseSocket(stream: Duplex, asking: ClientRequest): void {
    clearTimeout(this.#timers.get(stream))
    super.reuseSocket(Object.assign(stream, { ref: () => stream }), asking)
  }
}

/** Sends the requests of one operation, all of which `signal` aborts. */
export class EngineApi {
  readonly signal: AbortSignal
  readonly #agent: EngineConnections

  constructor(agent: EngineConnections, signal: AbortSignal) {
    this.#agent = agent
    this.signal = signal
    setMaxListeners(0, signal) // each open request adds one, such as each service's log
  }

  /** Returns a client whose requests `signal` also aborts. */
  until(signal: AbortSignal): EngineApi {
    return new EngineApi(this.#agent, AbortSignal.any([this.signal, signal]))
  }

  async call(route: Route, ask: EngineRequest = {}): Promise<Buffer> {
    return await this.#whole((await this.#send(route, ask)).answer)
  }

  async json<T>(route: Route, ask: EngineRequest = {}): Promise<T> {
    return parseAnswer((await this.call(route, ask)).toString()) as T
  }

  /** Returns one header of the response. */
  async header(route: Route, ask: EngineRequest, name: string): Promise<string> {
    const { answer } = await this.#send(route, ask)
    await this.#whole(answer)
    return String(answer.headers[name] ?? '')
  }

  /** Resolves with the response body as soon as the response begins. */
  async stream(route: Route, ask: EngineRequest): Promise<AsyncIterable<Uint8Array>> {
    return this.read((await this.#send(route, ask)).answer)
  }

  /** Streams a response of JSON lines, and throws at a line that reports an error. */
  async *messages<T>(route: Route, ask: EngineRequest): AsyncGenerator<T> {
    const lines = new LineReader()
    for await (const chunk of await this.stream(route, ask)) {
      for (const line of lines.push(chunk)) {
        const message = parseAnswer(line) as T & { error?: string }
        if (message.error !== undefined) throw new EngineRefusedError(quoteForeign(message.error))
        yield message as T
      }
    }
  }

  /** Upgrades the connection to a raw stream for the input and output of a process. */
  async attach(route: Route, ask: EngineRequest): Promise<Duplex> {
    const { answer, taken } = await this.#send(route, {
      ...ask,
      headers: { connection: 'Upgrade', upgrade: 'tcp' },
    })
    if (taken) return addAbortSignal(this.signal, taken)
    answer.destroy()
    throw new EngineRefusedError('the engine did not upgrade the connection')
  }

  async *read(stream: Readable): AsyncGenerator<Uint8Array> {
    try {
      yield* stream
    } catch (error) {
      this.signal.throwIfAborted()
      throw new EngineUnreachableError(error)
    }
  }

  async #whole(answer: Readable): Promise<Buffer> {
    const tooLong = (): Error => new EngineRefusedError("the engine's response is too long")
    return await readWhole(this.read(answer), ANSWER_BYTES_MAX, tooLong)
  }

  async #send(
    route: Route,
    ask: EngineRequest,
  ): Promise<{ answer: IncomingMessage; taken?: Duplex }> {
    const { signal } = this
    signal.throwIfAborted()
    const [method, path] = route.split(' ')
    const asking = request({
      ...{ method, agent: this.#agent, wanted: signal },
      path: `/${VERSION}${path}?${new URLSearchParams(ask.query).toString()}`,
      headers: {
        'content-type': ask.tar ? 'application/x-tar' : 'application/json',
        ...ask.headers,
      },
    })
    const { promise, resolve, reject } = Promise.withResolvers<{
      answer: IncomingMessage
      taken?: Duplex
    }>()
    const fail = (error: unknown): void => {
      reject(error)
      asking.destroy()
    }
    const abort = (): void => {
      fail(signal.reason)
    }
    signal.addEventListener('abort', abort)
    const body = ask.tar && Readable.from(ask.tar, { objectMode: false }).on('error', fail)
    asking
      .on('close', () => {
        signal.removeEventListener('abort', abort)
        body?.destroy()
      })
      .on('error', (error) => {
        // A TLS stream may report its end twice, and nobody would await a second retry.
        if (hasFailed) return
        hasFailed = true
        // An idle connection may have died unnoticed. Each retry uses one up, so this ends.
        if (asking.reusedSocket && /^(?:GET|HEAD) /.test(route) && !isAnswered && !signal.aborted)
          resolve(this.#send(route, ask))
        else reject(new EngineUnreachableError(error))
      })
      .on('response', (answer) => {
        isAnswered = true
        resolve({ answer })
      })
      .on('upgrade', (answer, taken, head) => {
        taken.on('error', () => {}).unshift(head) // the stream's reader sees errors
        resolve({ answer, taken })
      })
    let [isAnswered, hasFailed] = [false, false]
    if (body) body.pipe(asking)
    else asking.end(JSON.stringify(ask.json))
    const sent = await promise
    const { statusCode = 0 } = sent.answer
    if (statusCode < 400) return sent
    const text = (await this.#whole(sent.answer)).toString()
    if (body) asking.destroy()
    const said = text.startsWith('{') ? (parseAnswer(text) as { message: string }).message : text
    throw new EngineRefusedError(quoteForeign(said), statusCode)
  }
}

/** Parses JSON. Unlike `JSON.parse`, it never quotes the text, which may contain secrets. */
export function parseAnswer(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    throw new EngineRefusedError("the engine's response is not JSON")
  }
}

/** Returns a `catch` handler that ignores these HTTP statuses and rethrows everything else. */
export function unless(...statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof EngineRefusedError && statuses.includes(error.status ?? 0))) throw error
  }
}
