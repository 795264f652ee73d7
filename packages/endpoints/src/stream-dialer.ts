import { addAbortListener } from 'node:events'
import type { Clock, Logger, MonotonicMs, NodeId } from '@mycelium/interface'
import type { InstanceFailure, InstanceTable } from './core/instance-table.ts'
import type { ResetCode } from './core/mux-types.ts'
import type { EndpointConfig } from './endpoint-config.ts'
import {
  EndpointFullError,
  InstanceTimeoutError,
  NoInstanceError,
  StreamRefusedError,
} from './errors.ts'
import type { InstanceLinks } from './instance-links.ts'
import { type Client, KeptStreams } from './kept-streams.ts'
import type { MuxStream } from './mux-stream.ts'

/** The transient refusals, which do not predict that the next stream will fail. */
const TRANSIENT_REFUSALS: readonly string[] = ['busy', 'aborted'] satisfies ResetCode[]

/** A stream to the instance that was chosen. */
export interface Dialed {
  readonly node: NodeId
  readonly stream: MuxStream
  /** The bytes of earlier responses. If above 0, the stream is reused and may be stale. */
  readonly earlierBytes: number
}

/** Returns true if any byte has arrived since the stream was dialed. */
export function isAnswered({ stream, earlierBytes }: Dialed): boolean {
  return stream.receivedBytes > earlierBytes
}

/** The channel to an instance has no link, and another instance can be reached. */
class LinklessError extends Error {}

/** A stream that is being opened. */
interface Opening {
  readonly node: NodeId
  readonly trying: AbortController
}

/** The instances that failed one request, and its remaining attempts. It is retried once. */
export interface Tries {
  readonly failed: Set<NodeId>
  left: number
}

export function newTries(): Tries {
  return { failed: new Set(), left: 2 }
}

function failureOf(error: Error): InstanceFailure {
  if (!(error instanceof StreamRefusedError)) return { why: error.message, isRefusal: false }
  return { why: error.explanation, isRefusal: !TRANSIENT_REFUSALS.includes(error.why) }
}

export interface StreamDialerDeps {
  readonly clock: Clock
  readonly logger?: Logger | undefined
  readonly table: InstanceTable
  readonly links: InstanceLinks
}

/** Finds an instance for each client, and waits for one where the policy says so. */
export class StreamDialer {
  readonly #deps: StreamDialerDeps
  readonly #config: EndpointConfig
  readonly #waiting = new Set<() => void>()
  readonly #openings = new Set<Opening>()
  /** The streams that the table counts as active. */
  readonly #active = new Map<MuxStream, Dialed>()
  readonly #kept: KeptStreams

  constructor(deps: StreamDialerDeps, config: EndpointConfig) {
    this.#deps = deps
    this.#config = config
    this.#kept = new KeptStreams(deps.clock)
  }

  /** Clients that wait for an instance. */
  get waitingCount(): number {
    return this.#waiting.size
  }

  /** Wakes the waiting clients, because an instance may have become usable. */
  wake(): void {
    for (const resolve of this.#waiting) resolve()
  }

  /**
   * Handles a channel that lost its last link. If another instance is reachable, pending opens and
   * unanswered requests on reused streams fail over to it.
   */
  suspended(node: NodeId): void {
    const { clock, table } = this.#deps
    if (!table.hasLinked(clock.now())) return
    for (const opening of this.#openings) {
      if (opening.node === node) opening.trying.abort(new LinklessError(`no link to ${node}`))
    }
    for (const dialed of this.#active.values()) {
      if (dialed.node !== node || dialed.earlierBytes === 0 || isAnswered(dialed)) continue
      dialed.stream.destroy(new LinklessError(`no link to ${node}`))
    }
  }

  /**
   * Returns an idle stream to an instance. Rejects with the last instance's failure, or with
   * `ERR_ENDPOINTS_NO_INSTANCE`, `ERR_ENDPOINTS_TIMEOUT` or `ERR_ENDPOINTS_FULL`.
   *
   * @param mayBeKept - whether a stream that this client used before may be reused
   */
  async dial(tries: Tries, signal: Client, mayBeKept = false): Promise<Dialed> {
    const { clock, table } = this.#deps
    const { policy, service } = this.#config
    const deadline = policy.type === 'wait' ? clock.now() + policy.timeoutMs : undefined
    let lastError: unknown
    for (;;) {
      const node = table.choose(clock.now(), tries.failed)
      if (node !== undefined) {
        try {
          // A pooled stream may be stale, so the last attempt does not use one.
          const kept = this.#takeKept(node, signal, mayBeKept && tries.left > 1)
          return kept ?? (await this.#try(node, signal))
        } catch (error) {
          signal.throwIfAborted()
          lastError = error
          tries.failed.add(node)
          if (deadline === undefined) tries.left--
        }
        if (tries.left > 0) continue
      }
      if (deadline === undefined) {
        throw lastError instanceof Error ? lastError : new NoInstanceError(service)
      }
      // Failed instances may be retried as soon as the table allows it.
      tries.failed.clear()
      await this.#changed(deadline, signal, lastError)
    }
  }

  /** After a complete response, pools the stream for the client's next request or ends it. */
  release({ node, stream }: Dialed, client: Client, isReusable: boolean): void {
    this.#finish(node, stream)
    if (isReusable && this.#deps.links.mayKeepStreams(node)) this.#kept.keep(node, client, stream)
    else this.#kept.end(stream)
  }

  #takeKept(node: NodeId, client: Client, isWanted: boolean): Dialed | undefined {
    if (!this.#deps.links.mayKeepStreams(node)) this.#kept.resetAll(node)
    const stream = this.#kept.take(node, client)
    if (stream === undefined) return undefined
    if (isWanted) return this.#begin({ node, stream, earlierBytes: stream.receivedBytes })
    this.#kept.end(stream) // it would block a service that handles one connection at a time
    return undefined
  }

  #begin(dialed: Dialed): Dialed {
    this.#active.set(dialed.stream, dialed)
    return dialed
  }

  #finish(node: NodeId, stream: MuxStream): void {
    if (this.#active.delete(stream)) this.#deps.table.finished(node)
  }

  async #try(node: NodeId, client: AbortSignal): Promise<Dialed> {
    const { clock, table, links } = this.#deps
    const { service, connectMs } = this.#config
    const startMs = clock.now()
    const trying = new AbortController()
    const opening = { node, trying }
    this.#openings.add(opening)
    using _ = addAbortListener(client, () => trying.abort(client.reason))
    const cancel = clock.schedule(startMs + connectMs, () => {
      trying.abort(new InstanceTimeoutError(service, connectMs))
    })
    try {
      client.throwIfAborted()
      const stream = await links.open(node, { signal: trying.signal })
      table.opened(node, clock.now() - startMs)
      stream.once('close', () => this.#finish(node, stream))
      return this.#begin({ node, stream, earlierBytes: 0 })
    } catch (error) {
      table.finished(node)
      // A disconnected client or our own limit is not the instance's fault, and the table already
      // knows about lost links.
      const saysNothing = error instanceof EndpointFullError || error instanceof LinklessError
      if (!client.aborted && !saysNothing) this.failed(node, error)
      throw error
    } finally {
      this.#openings.delete(opening)
      cancel()
    }
  }

  /** Records and logs that a stream to the node could not be opened or got no response. */
  failed(node: NodeId, error: unknown): void {
    const { clock, logger, table } = this.#deps
    table.failed(node, clock.now(), failureOf(error as Error))
    const { service } = this.#config
    logger?.log('warn', 'endpoint-instance-failed', { service, node, error })
  }

  async #changed(deadline: MonotonicMs, signal: AbortSignal, cause: unknown): Promise<void> {
    const { clock, table } = this.#deps
    const { policy, service, waitingMax } = this.#config
    const now = clock.now()
    if (policy.type !== 'wait' || now >= deadline) {
      const timeoutMs = policy.type === 'wait' ? policy.timeoutMs : 0
      throw new InstanceTimeoutError(service, timeoutMs, { cause })
    }
    if (cause instanceof EndpointFullError) throw cause
    if (table.hasUsable(now)) return
    if (this.#waiting.size >= waitingMax) {
      throw new EndpointFullError(`clients wait for ${service}`, waitingMax)
    }
    const { promise, resolve } = Promise.withResolvers<void>()
    const wake = (): void => resolve()
    this.#waiting.add(wake)
    const cancel = clock.schedule(Math.min(deadline, table.nextProbeAt(now) ?? deadline), wake)
    using _ = addAbortListener(signal, wake)
    await promise
    cancel()
    this.#waiting.delete(wake)
    signal.throwIfAborted()
  }
}
