import type { Duplex } from 'node:stream'
import { executeRequest } from './execute-request.ts'
import { ByteQueue } from './core/byte-queue.ts'
import { type Agreement, type ExportView, Handshake } from './core/handshake.ts'
import { type Request, Requests } from './core/requests.ts'
import type { ServedVolume } from './served-volume.ts'

/** How long a client that does not read may delay the closing of its connection. */
const LINGER_MS = 5_000

/** A connection that has finished the handshake and chosen its export. */
export interface NbdTransmission {
  readonly stream: Duplex
  /** True if reads get structured replies. */
  readonly isStructured: boolean
  /** Bytes already read from the stream, which are the start of the requests. */
  readonly received: Uint8Array
  /** The last bytes of the handshake, which still have to be written. */
  readonly unsent: Uint8Array
}

/** A connection between two requests, on which another server can go on. */
export interface NbdSession extends Agreement {
  /** It is paused, and may have buffered further bytes. */
  readonly stream: Duplex
  /** Bytes already read from the stream, which are the start of the next requests. */
  readonly received: Uint8Array
}

/** The server, as a connection uses it. */
export interface ConnectionHost {
  readonly interpose: ((transmission: NbdTransmission) => Duplex) | undefined
  /** Returns the current exports. */
  exports(): readonly ExportView[]
  /** Returns the volume of an export, if it still exists. */
  serve(exportName: string): ServedVolume | undefined
  readonly handshakeTimeoutMs: number
  /** Reports a protocol violation by the client. */
  fault(why: string): void
}

interface Session {
  readonly agreement: Agreement
  readonly requests: Requests
  readonly served: ServedVolume
}

/** One client connection, from the greeting until it closes. */
export class Connection {
  #stream: Duplex
  readonly #host: ConnectionHost
  readonly #queue = new ByteQueue()
  readonly #handshake: Handshake
  readonly #timeout: NodeJS.Timeout
  #linger: NodeJS.Timeout | undefined
  #session: Session | undefined
  /** The number of requests that may still affect the volume. */
  #inFlight = 0
  #isCorked = false
  #isEnding = false
  #isClosed = false
  readonly #ended = Promise.withResolvers<void>()
  /** Set once {@link release} was called. */
  #released: PromiseWithResolvers<NbdSession> | undefined

  /** @param session - where another server has left off. Without it, the handshake comes first. */
  constructor(stream: Duplex, host: ConnectionHost, session?: Omit<NbdSession, 'stream'>) {
    this.#stream = stream
    this.#host = host
    this.#handshake = new Handshake(this.#queue)
    this.#timeout = setTimeout(() => {
      this.#fail('no export was chosen in time')
    }, host.handshakeTimeoutMs)
    this.#listen(stream)
    if (session) {
      const { received, ...agreement } = session
      this.#queue.push(received)
      this.#transmit(agreement)
    }
    this.#proceed()
  }

  #listen(stream: Duplex): void {
    stream.on('data', (chunk: Uint8Array) => {
      this.#queue.push(chunk)
      this.#proceed()
    })
    stream.once('end', () => stream === this.#stream && this.end())
    stream.on('error', () => {}) // a client may vanish at any time; `close` follows
    stream.once('close', () => {
      if (stream !== this.#stream) return
      clearTimeout(this.#timeout)
      clearTimeout(this.#linger)
      this.#isClosed = true
      this.#settle()
    })
  }

  /** Settles when the client is gone and the volume has finished all its requests. */
  get ended(): Promise<void> {
    return this.#ended.promise
  }

  /** The volume that the client has chosen. */
  get served(): ServedVolume | undefined {
    return this.#session?.served
  }

  get exportName(): string | undefined {
    return this.#session?.agreement.exportName
  }

  /** Stops accepting requests, replies to those in flight, and closes. */
  end(): void {
    if (this.#isEnding) return
    this.#isEnding = true
    this.#stream.pause()
    this.#settle()
  }

  /**
   * Replies to the requests in flight, and gives the stream up without closing it.
   * @returns nothing if the connection has ended instead, as one in its handshake does
   */
  async release(): Promise<NbdSession | undefined> {
    this.#released = Promise.withResolvers()
    if (this.#session === undefined) this.end()
    this.#proceed()
    return await Promise.race([this.#released.promise, this.ended.then(() => undefined)])
  }

  #letGo({ agreement }: Session): void {
    this.#stream.pause()
    // The last bytes of the handshake may be unsent too.
    if (this.#inFlight > 0 || this.#stream.writableLength > 0 || this.#isClosed) return
    this.#isEnding = true
    const stream = this.#stream.removeAllListeners('data')
    this.#released?.resolve({ ...agreement, stream, received: this.#takeQueued() })
    this.#ended.resolve()
  }

  #takeQueued(): Uint8Array {
    const bytes = new Uint8Array(this.#queue.length)
    this.#queue.fill(bytes, 0)
    return bytes
  }

  #settle(): void {
    if (this.#isClosed && this.#inFlight === 0) this.#ended.resolve()
    if (!this.#isEnding || this.#inFlight > 0 || this.#isClosed) return
    if (this.#linger !== undefined) return
    this.#linger = setTimeout(() => this.#stream.destroy(), LINGER_MS)
    // Do not wait for the client to close its side.
    this.#stream.end(() => this.#stream.destroy())
  }

  #fail(why: string): void {
    this.#host.fault(why)
    this.#isEnding = true
    this.#stream.destroy()
  }

  #proceed(): void {
    if (this.#isEnding) return
    if (this.#session === undefined) this.#negotiate()
    else this.#take(this.#session)
  }

  #negotiate(): void {
    const action = this.#handshake.next(this.#host.exports())
    if (action === undefined) {
      this.#stream.resume()
      return
    }
    // Handle one option at a time, so that a client that does not read gets no more replies.
    this.#stream.pause()
    if (action.type !== 'transmit' || !this.#interpose(action.agreement, action.bytes))
      this.#stream.write(action.bytes, () => this.#proceed())
    if (action.type === 'close') {
      if (action.why !== undefined) this.#host.fault(action.why)
      this.end()
    }
    if (action.type === 'transmit') this.#transmit(action.agreement)
  }

  #transmit({ exportName, isStructured, hasAllocation }: Agreement): void {
    clearTimeout(this.#timeout)
    const agreement = { exportName, isStructured, hasAllocation }
    const served = this.#host.serve(agreement.exportName)
    if (served === undefined) this.#fail('the export has gone')
    else this.#session = { agreement, served, requests: new Requests(this.#queue, agreement) }
  }

  /** Passes the connection to the host's `interpose`. Returns false if it has none. */
  #interpose({ isStructured }: Agreement, unsent: Uint8Array): boolean {
    const { interpose } = this.#host
    if (interpose === undefined) return false
    const stream = this.#stream.removeAllListeners('data')
    while (stream.readableLength > 0) this.#queue.push(stream.read() as Uint8Array)
    const received = this.#takeQueued()
    try {
      this.#listen((this.#stream = interpose({ stream, isStructured, received, unsent })))
    } catch (error) {
      this.#fail(`the connection could not be taken over: ${String(error)}`)
    }
    return true
  }

  #take(session: Session): void {
    const { requests, served } = session
    const { volume } = served
    const target = { sizeBytes: volume.sizeBytes, isReadOnly: volume.writer === undefined }
    for (;;) {
      if (this.#released && !requests.isInRequest) return this.#letGo(session)
      const action = requests.next(target)
      if (action === undefined) break
      if (action.type === 'disconnect') {
        if (action.why === undefined) this.end()
        else this.#fail(action.why)
        return
      }
      void this.#answer(session, action.request)
    }
    // Apply backpressure, so that excess requests wait in the client.
    if (requests.isFull) this.#stream.pause()
    else this.#stream.resume()
  }

  async #answer({ agreement, served, requests }: Session, request: Request): Promise<void> {
    this.#inFlight++
    const reply = await executeRequest(request, served, agreement.isStructured)
    this.#send(reply, () => {
      requests.answered(request)
      this.#inFlight--
      if (this.#isEnding || this.#isClosed) this.#settle()
      else if (requests.isFull || this.#released) this.#proceed()
    })
  }

  /** Writes a reply. The replies of one event loop turn are sent together. */
  #send(bytes: Uint8Array, then: () => void): void {
    if (!this.#stream.writable) {
      then()
      return
    }
    if (!this.#isCorked) {
      this.#isCorked = true
      this.#stream.cork()
      setImmediate(() => {
        this.#isCorked = false
        this.#stream.uncork()
      })
    }
    this.#stream.write(bytes, then)
  }
}
