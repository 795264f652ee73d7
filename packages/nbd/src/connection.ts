import type { Duplex } from 'node:stream'
import { answer } from './answer.ts'
import { ByteQueue } from './core/byte-queue.ts'
import { type Agreement, type ExportView, Handshake } from './core/handshake.ts'
import { type Request, Requests } from './core/requests.ts'
import type { ServedVolume } from './served-volume.ts'

/** How long a client that does not read may hold up the end of its connection. */
const LINGER_MS = 5_000

/** A connection whose client has chosen its export. */
export interface NbdTransmission {
  readonly stream: Duplex
  /** Whether reads are answered by structured replies. */
  readonly isStructured: boolean
  /** Read from the stream already: the beginning of the requests. */
  readonly received: Uint8Array
  /** The end of the handshake, which is still to be written. */
  readonly unsent: Uint8Array
}

export interface ConnectionHost {
  readonly interpose: ((transmission: NbdTransmission) => Duplex) | undefined
  /** Now. */
  exports(): readonly ExportView[]
  /** Of an export that is there. */
  serve(exportName: string): ServedVolume | undefined
  readonly handshakeTimeoutMs: number
  /** A client does not keep the protocol. */
  fault(why: string): void
}

interface Session {
  readonly agreement: Agreement
  readonly requests: Requests
  readonly served: ServedVolume
}

/** One client, from the greeting to the end. */
export class Connection {
  #stream: Duplex
  readonly #host: ConnectionHost
  readonly #queue = new ByteQueue()
  readonly #handshake: Handshake
  readonly #timeout: NodeJS.Timeout
  #linger: NodeJS.Timeout | undefined
  #session: Session | undefined
  /** Requests whose effects on the volume may still come. */
  #underWay = 0
  #isCorked = false
  #isEnding = false
  #isClosed = false
  readonly #ended = Promise.withResolvers<void>()

  constructor(stream: Duplex, host: ConnectionHost) {
    this.#stream = stream
    this.#host = host
    this.#handshake = new Handshake(this.#queue)
    this.#timeout = setTimeout(() => {
      this.#fail('no export was chosen in time')
    }, host.handshakeTimeoutMs)
    this.#listen(stream)
    this.#proceed()
  }

  #listen(stream: Duplex): void {
    stream.on('data', (chunk: Uint8Array) => {
      this.#queue.push(chunk)
      this.#proceed()
    })
    stream.once('end', () => stream === this.#stream && this.end())
    stream.on('error', () => {}) // a client may go at any moment: `close` follows
    stream.once('close', () => {
      if (stream !== this.#stream) return
      clearTimeout(this.#timeout)
      clearTimeout(this.#linger)
      this.#isClosed = true
      this.#settle()
    })
  }

  /** Settles when the client is gone and the volume has done all that it asked for. */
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

  /** Takes no more requests, answers those that it has, and closes. */
  end(): void {
    if (this.#isEnding) return
    this.#isEnding = true
    this.#stream.pause()
    this.#settle()
  }

  #settle(): void {
    if (this.#isClosed && this.#underWay === 0) this.#ended.resolve()
    if (!this.#isEnding || this.#underWay > 0 || this.#isClosed) return
    if (this.#linger !== undefined) return
    this.#linger = setTimeout(() => this.#stream.destroy(), LINGER_MS)
    // The end of what the client sends is of no interest any more.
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
    // One option at a time: a client that does not read gets no more answers.
    this.#stream.pause()
    if (action.type !== 'transmit' || !this.#interpose(action.agreement, action.bytes))
      this.#stream.write(action.bytes, () => this.#proceed())
    if (action.type === 'close') {
      if (action.why !== undefined) this.#host.fault(action.why)
      this.end()
    }
    if (action.type !== 'transmit') return
    clearTimeout(this.#timeout)
    const { agreement } = action
    const served = this.#host.serve(agreement.exportName)
    if (served === undefined) this.#fail('the export has gone')
    else this.#session = { agreement, served, requests: new Requests(this.#queue, agreement) }
  }

  /** @returns whether the host takes connections over */
  #interpose({ isStructured }: Agreement, unsent: Uint8Array): boolean {
    const { interpose } = this.#host
    if (interpose === undefined) return false
    const stream = this.#stream.removeAllListeners('data')
    while (stream.readableLength > 0) this.#queue.push(stream.read() as Uint8Array)
    const received = new Uint8Array(this.#queue.length)
    this.#queue.fill(received, 0)
    try {
      this.#listen((this.#stream = interpose({ stream, isStructured, received, unsent })))
    } catch (error) {
      this.#fail(`it could not be taken over: ${String(error)}`)
    }
    return true
  }

  #take(session: Session): void {
    const { requests, served } = session
    const { volume } = served
    const target = { sizeBytes: volume.sizeBytes, isReadOnly: volume.writer === undefined }
    for (;;) {
      const action = requests.next(target)
      if (action === undefined) break
      if (action.type === 'disconnect') {
        if (action.why === undefined) this.end()
        else this.#fail(action.why)
        return
      }
      void this.#answer(session, action.request)
    }
    // What there is no room for waits in the client.
    if (requests.isFull) this.#stream.pause()
    else this.#stream.resume()
  }

  async #answer({ agreement, served, requests }: Session, request: Request): Promise<void> {
    this.#underWay++
    const reply = await answer(request, served, agreement.isStructured)
    this.#send(reply, () => {
      requests.answered(request)
      this.#underWay--
      if (this.#isEnding || this.#isClosed) this.#settle()
      else if (requests.isFull) this.#proceed()
    })
  }

  /** Answers of one turn of the event loop leave together. */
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
