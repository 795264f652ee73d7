/** The exports of one side: what it offers, and the streams that the other side opens to them. */
import type { Duplex } from 'node:stream'
import {
  joinStreams,
  type MultiplexedStream,
  type StreamRefusal,
  type StreamRequest,
} from '@mycelium/endpoints'
import { checkRange, checkRealRange, type Clock } from '@mycelium/interface'
import {
  EXPORT_STREAMS_DEFAULT,
  EXPORTS_MAX,
  SERVICE_CONNECT_MS,
  STREAMS_MAX,
} from './constants.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { StreamJournal } from './stream-journal.ts'
import { type BridgeOffer, decodeStreamLabel, isName, type StreamName } from './wire.ts'

/** A service that the other side may see, and with `connect` also use. */
export interface BridgeExport {
  /** A DNS label in lower case. */
  readonly name: string
  /**
   * What the service speaks, as a DNS label.
   * @default 'tcp'
   */
  readonly type?: string | undefined
  /** The port that the other side should offer it on. */
  readonly port?: number | undefined
  readonly isHealthy: boolean
  /**
   * Connects to the service for one stream. A socket should allow half-open connections. `signal`
   * aborts if the stream is given up before the promise settles. Without this function, the other
   * side sees only the name and the health.
   */
  readonly connect?:
    | ((stream: { readonly id: string; readonly signal: AbortSignal }) => Promise<Duplex>)
    | undefined
  /**
   * The limit for all its streams together, in each direction. A change applies to open streams.
   * @default no limit
   */
  readonly bitsPerSecond?: number | undefined
  /**
   * The most open streams, at most 500.
   * @default 64
   */
  readonly streamsMax?: number | undefined
  /** When this changes, open streams are ended. Change it when the name leads somewhere else. */
  readonly revision?: string | undefined
}

interface Entry {
  definition: BridgeExport
  readonly streams: Set<MultiplexedStream>
  readonly sending: RateLimiter
  readonly receiving: RateLimiter
}

export class Exports {
  readonly #clock: Clock
  readonly #journal: StreamJournal
  #entries = new Map<string, Entry>()
  #streamCount = 0

  constructor(clock: Clock, journal: StreamJournal) {
    this.#clock = clock
    this.#journal = journal
  }

  get offers(): readonly BridgeOffer[] {
    return [...this.#entries.values()].map(({ definition }) => {
      const { name, type = 'tcp', port, isHealthy, connect } = definition
      const isConnectable = connect !== undefined
      return { name, type, ...(port !== undefined && { port }), isHealthy, isConnectable }
    })
  }

  /** Replaces the exports, and ends the streams that are no longer allowed. */
  set(definitions: readonly BridgeExport[]): void {
    checkExports(definitions)
    const before = this.#entries
    this.#entries = new Map(definitions.map((one) => [one.name, this.#entryFor(one)]))
    for (const [name, entry] of before) {
      if (this.#entries.get(name) !== entry) for (const stream of entry.streams) stream.destroy()
    }
  }

  /** Connects a stream of the other side to its export, or refuses it. */
  serve(request: StreamRequest): void {
    const named = decodeStreamLabel(request.label)
    if (named === undefined) return this.#refuse(request, { id: '', name: '' }, 'unknown-service')
    const entry = this.#entries.get(named.name)
    if (entry === undefined) return this.#refuse(request, named, 'unknown-service')
    const { connect, streamsMax = EXPORT_STREAMS_DEFAULT } = entry.definition
    if (connect === undefined) return this.#refuse(request, named, 'not-allowed')
    if (entry.streams.size >= streamsMax || this.#streamCount >= STREAMS_MAX) {
      return this.#refuse(request, named, 'busy')
    }
    this.#limit(request.stream, entry)
    void this.#forward(request, named, connect)
  }

  #entryFor(definition: BridgeExport): Entry {
    const known = this.#entries.get(definition.name)
    const isKept =
      known !== undefined &&
      definition.connect !== undefined &&
      known.definition.revision === definition.revision
    const [sending, receiving] = [new RateLimiter(this.#clock), new RateLimiter(this.#clock)]
    const entry: Entry = isKept ? known : { definition, streams: new Set(), sending, receiving }
    const { bitsPerSecond } = definition
    entry.definition = definition
    for (const limiter of [entry.sending, entry.receiving]) {
      limiter.setRate(bitsPerSecond === undefined ? undefined : bitsPerSecond / 8)
    }
    return entry
  }

  /** Counts a stream against the limits of its export until it closes. */
  #limit(stream: MultiplexedStream, { streams, sending, receiving }: Entry): void {
    streams.add(stream)
    this.#streamCount++
    stream.sendPacer = sending.pacerOf(stream)
    stream.receivePacer = receiving.pacerOf(stream)
    stream.once('close', () => {
      streams.delete(stream)
      this.#streamCount--
      sending.leave(stream)
      receiving.leave(stream)
    })
  }

  async #forward(
    request: StreamRequest,
    named: StreamName,
    connect: NonNullable<BridgeExport['connect']>,
  ): Promise<void> {
    const { stream } = request
    const givenUp = new AbortController()
    const giveUp = (): void => givenUp.abort(new Error('the stream was given up'))
    const fail = (): void => this.#refuse(request, named, 'unreachable')
    const cancel = this.#clock.schedule(this.#clock.now() + SERVICE_CONNECT_MS, fail)
    stream.once('close', giveUp)
    givenUp.signal.addEventListener('abort', cancel)
    try {
      const service = await connect({ id: named.id, signal: givenUp.signal })
      if (stream.destroyed) return void service.on('error', () => {}).destroy()
      request.accept()
      joinStreams(service, stream)
      this.#journal.follow(stream, { ...named, direction: 'in' })
    } catch {
      fail()
    } finally {
      cancel()
      stream.off('close', giveUp)
    }
  }

  #refuse(request: StreamRequest, named: StreamName, why: StreamRefusal): void {
    if (request.stream.destroyed) return
    request.refuse(why)
    this.#journal.refused(named, why)
  }
}

function checkExports(definitions: readonly BridgeExport[]): void {
  checkRange('exports.length', definitions.length, [0, EXPORTS_MAX])
  const names = new Set<string>()
  for (const { name, type = 'tcp', port = 1, streamsMax = 1, bitsPerSecond } of definitions) {
    for (const [field, value] of Object.entries({ name, type })) {
      if (isName(value)) continue
      throw new TypeError(
        `${field} must be a DNS label in lower case, got ${JSON.stringify(value)}`,
      )
    }
    if (names.has(name)) throw new TypeError(`name must be unique, got ${name} twice`)
    names.add(name)
    checkRange('port', port, [1, 65_535])
    checkRange('streamsMax', streamsMax, [1, STREAMS_MAX])
    if (bitsPerSecond !== undefined) checkRealRange('bitsPerSecond', bitsPerSecond, [1e3, 1e12])
  }
}
