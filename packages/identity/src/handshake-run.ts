import type { MessageStream } from '@libp2p/interface'
import type { Clock } from '@mycelium/interface'
import { addFrameHeader, FrameBuffer } from './core/frames.ts'
import type {
  Handshake,
  HandshakeEffect,
  HandshakeInput,
  HandshakeTime,
  ProvenPeer,
} from './core/handshake.ts'
import type { Certificate, RefusalReason } from './core/model.ts'
import type { CheckedWelcome, Welcome } from './core/welcome.ts'
import { HandshakeRefusedError } from './errors.ts'

/** The operations that a handshake needs from the local membership. */
export interface HandshakeCallbacks {
  /** Resolves once the use of the token is durable. */
  admit(tokenId: Uint8Array): Promise<Welcome | RefusalReason>
  renew(certificate: Certificate): Promise<Welcome | RefusalReason>
  /** Resolves once the welcome is durable. */
  store(welcome: CheckedWelcome): Promise<void>
  /** Reports new facts. The handshake does not wait for them to be durable. */
  learned(envelopes: readonly Uint8Array[]): void
}

export interface HandshakeRunDeps {
  readonly clock: Clock
  readonly callbacks: HandshakeCallbacks
}

export interface HandshakeRunInit {
  readonly handshake: Handshake
  /** True to send the first message, false to wait for it. */
  readonly isInitiator: boolean
  readonly signal?: AbortSignal | undefined
}

/** Returns a clock's time in seconds since 1970. */
export const unixSecondsOf = (clock: Clock): number => Math.floor(clock.unixMs() / 1000)

/**
 * Runs a handshake on a stream. Bytes after its last message stay on the stream for the next
 * reader. The caller closes the stream after a failure.
 *
 * @throws {HandshakeRefusedError} `ERR_IDENTITY_REFUSED`
 */
export function runHandshake(
  deps: HandshakeRunDeps,
  stream: MessageStream,
  init: HandshakeRunInit,
): Promise<ProvenPeer> {
  return new HandshakeRun(deps, stream, init).run()
}

class HandshakeRun {
  readonly #deps: HandshakeRunDeps
  readonly #stream: MessageStream
  readonly #init: HandshakeRunInit
  readonly #reader = new FrameBuffer()
  readonly #result = Promise.withResolvers<ProvenPeer>()
  #isOver = false
  #cancelTimer: () => void = () => undefined
  #detach: () => void = () => undefined

  constructor(deps: HandshakeRunDeps, stream: MessageStream, init: HandshakeRunInit) {
    this.#deps = deps
    this.#stream = stream
    this.#init = init
  }

  async run(): Promise<ProvenPeer> {
    const { signal, isInitiator } = this.#init
    signal?.throwIfAborted()
    const onMessage = ({ data }: { data: Uint8Array | { subarray(): Uint8Array } }): void => {
      this.#reader.push(data.subarray())
      this.#readFrames()
    }
    // A peer that disconnects midway has sent an incomplete handshake.
    const onClose = (): void => this.#input({ kind: 'malformed' })
    const onAbort = (): void => this.#fail(signal?.reason as Error)
    this.#stream.addEventListener('message', onMessage)
    this.#stream.addEventListener('close', onClose)
    this.#stream.addEventListener('remoteCloseWrite', onClose)
    signal?.addEventListener('abort', onAbort)
    this.#detach = () => {
      this.#cancelTimer()
      this.#stream.removeEventListener('message', onMessage)
      this.#stream.removeEventListener('close', onClose)
      this.#stream.removeEventListener('remoteCloseWrite', onClose)
      signal?.removeEventListener('abort', onAbort)
    }
    this.#arm()
    if (isInitiator) this.#input({ kind: 'start' })
    return await this.#result.promise
  }

  #readFrames(): void {
    while (!this.#isOver) {
      const frame = this.#reader.next()
      if (frame === undefined) return
      this.#input(frame === 'malformed' ? { kind: 'malformed' } : { kind: 'frame', frame })
    }
  }

  #input(input: HandshakeInput): void {
    if (this.#isOver) return
    try {
      const effects = this.#init.handshake.step(input, this.#time())
      for (const effect of effects) this.#execute(effect)
      if (!this.#isOver) this.#arm()
    } catch (error) {
      this.#fail(error as Error)
    }
  }

  #execute(effect: HandshakeEffect): void {
    switch (effect.kind) {
      case 'send':
        this.#send(effect.frame)
        return
      case 'admit':
        this.#answer(this.#deps.callbacks.admit(effect.tokenId))
        return
      case 'renew':
        this.#answer(this.#deps.callbacks.renew(effect.certificate))
        return
      case 'store':
        void this.#deps.callbacks.store(effect.welcome).then(
          () => this.#input({ kind: 'stored' }),
          (error: unknown) => this.#fail(error as Error),
        )
        return
      case 'facts':
        this.#deps.callbacks.learned(effect.envelopes)
        return
      case 'proven':
        this.#end(effect.peer)
        return
      case 'refused':
        this.#fail(new HandshakeRefusedError(effect.reason, effect.isByPeer))
    }
  }

  /** Sends a frame unless the peer has disconnected. The result still depends on what it sent. */
  #send(frame: Uint8Array): void {
    if (this.#stream.status === 'open') this.#stream.send(addFrameHeader(frame))
  }

  #answer(answer: Promise<Welcome | RefusalReason>): void {
    void answer.then(
      (given) =>
        this.#input(
          typeof given === 'string'
            ? { kind: 'denied', reason: given }
            : { kind: 'admitted', welcome: given },
        ),
      // A local failure, such as a disk error: the peer may retry.
      (error: unknown) => {
        this.#input({ kind: 'denied', reason: 'busy' })
        this.#fail(error as Error)
      },
    )
  }

  #end(peer: ProvenPeer): void {
    this.#isOver = true
    // Detach now, because the connection's next bytes may arrive before a promise settles.
    this.#detach()
    const rest = this.#reader.rest()
    if (rest.byteLength > 0) this.#stream.unshift(rest)
    this.#result.resolve(peer)
  }

  #fail(error: Error): void {
    this.#isOver = true
    this.#detach()
    this.#result.reject(error)
  }

  #arm(): void {
    this.#cancelTimer()
    this.#cancelTimer = () => undefined
    const deadline = this.#init.handshake.nextDeadline()
    if (deadline === undefined) return
    this.#cancelTimer = this.#deps.clock.schedule(deadline, () => this.#input({ kind: 'tick' }))
  }

  #time(): HandshakeTime {
    const { clock } = this.#deps
    return { now: clock.now(), unix: unixSecondsOf(clock) }
  }
}
