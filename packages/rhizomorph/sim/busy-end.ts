import type { World } from '@mycelium/simulator'
import type { Session } from '../src/core/session.ts'
import type {
  OutgoingMessage,
  ReceivedFrame,
  SessionEffect,
  SessionFrame,
  SessionInput,
} from '../src/core/session-types.ts'
import type { PacedStream } from './paced-stream.ts'

type Effect = SessionEffect<OutgoingMessage>

/** The message bytes that arrive at a time, like a TLS record. */
const PIECE_BYTES = 16
/** The size of a frame without data, which is tiny because all sizes are scaled down. */
const FRAME_BYTES = 0.05
/** The maximum number of pieces read from one link in one turn. */
const READS_MAX = 128
const TURN_MS = 0.05

export interface BusyEndInit {
  readonly session: Session<OutgoingMessage>
  /** Returns the extra time that a turn takes. */
  readonly pauseMs: () => number
  readonly effect?: (effect: Effect) => void
}

/**
 * One end of a session in a process with a single event loop. As in `DuplexChannel`, each turn
 * reads input, ticks, delivers to the consumer, and only then writes frames. After `sendAlways` it
 * always has something to send.
 */
export class BusyEnd {
  readonly #clock: World['clock']
  readonly #init: BusyEndInit
  readonly session: Session<OutgoingMessage>
  readonly #out = new Map<number, { readonly stream: PacedStream; readonly peer: BusyEnd }>()
  readonly #read = new Map<number, ReceivedFrame[]>()
  #isInTurn = false
  #isTickDue = false
  #timer: { readonly at: number; readonly cancel: () => void } | undefined
  #message: (() => OutgoingMessage) | undefined
  #consumed: number[] = []
  deliveredBytes = 0

  constructor({ clock }: Pick<World, 'clock'>, init: BusyEndInit) {
    this.#clock = clock
    this.#init = init
    this.session = init.session
  }

  /** From now on, keeps one more message queued than the session has room for. */
  sendAlways(message: () => OutgoingMessage): void {
    this.#message = message
    this.#wake()
  }

  /** Connects `link` to `peer`, which knows it by the same number. */
  attach(link: number, stream: PacedStream, peer: BusyEnd): void {
    this.#out.set(link, { stream, peer })
  }

  step(input: SessionInput<OutgoingMessage>): void {
    this.perform(this.session.step(input, this.#clock.now()))
    this.#wake()
  }

  perform(effects: readonly Effect[]): void {
    for (const effect of effects) {
      this.#init.effect?.(effect)
      if (effect.type === 'disconnect') this.#out.delete(effect.link)
      if (effect.type !== 'deliver') continue
      this.deliveredBytes += effect.bytes.byteLength
      this.#consumed.push(effect.bytes.byteLength)
    }
  }

  #wake(): void {
    if (this.#isInTurn) return
    this.#isInTurn = true
    this.#clock.schedule(this.#clock.now(), () => this.#turn())
  }

  #turn(): void {
    const step = (input: SessionInput<OutgoingMessage>): void => {
      this.perform(this.session.step(input, this.#clock.now()))
    }
    for (const [link, frames] of this.#read) {
      for (const frame of frames.splice(0, READS_MAX)) step({ type: 'frame', link, frame })
      if (frames.length === 0) this.#read.delete(link)
    }
    if (this.#isTickDue) step({ type: 'tick' })
    this.#isTickDue = false
    for (const bytes of this.#consumed.splice(0)) {
      step({ type: 'consumed', priority: 'bulk', bytes })
    }
    while (this.#message !== undefined && this.session.waitingCount === 0) {
      step({ type: 'send', message: this.#message() })
    }
    this.#advance()
    this.#clock.schedule(this.#clock.now() + TURN_MS + this.#init.pauseMs(), () => {
      this.#isInTurn = false
      if (this.#isTickDue || this.#read.size > 0) this.#wake()
    })
  }

  #advance(): void {
    const now = this.#clock.now()
    const canTake = (link: number): boolean => this.#out.has(link)
    for (;;) {
      const next = this.session.poll(now, canTake)
      if (next === undefined) break
      this.#write(next.link, next.frame)
    }
    const at = this.session.nextDeadline() ?? Infinity
    if (at >= (this.#timer?.at ?? Infinity)) return
    this.#timer?.cancel()
    const cancel = this.#clock.schedule(at, () => {
      this.#timer = undefined
      this.#isTickDue = true
      this.#wake()
    })
    this.#timer = { at, cancel }
  }

  #write(link: number, frame: SessionFrame): void {
    const out = this.#out.get(link)
    if (out === undefined) return
    const { stream, peer } = out
    if (frame.type !== 'data') return stream.write(FRAME_BYTES, () => peer.#arrive(link, frame))
    const { parts, ...head } = frame
    const size = parts.reduce((sum, { byteLength }) => sum + byteLength, 0)
    for (let at = 0; at < size; at += PIECE_BYTES) {
      const bytes = new Uint8Array(Math.min(PIECE_BYTES, size - at))
      const piece = { ...head, offset: head.offset + at, bytes }
      stream.write(bytes.byteLength, () => peer.#arrive(link, piece))
    }
  }

  #arrive(link: number, frame: ReceivedFrame | (SessionFrame & { readonly type: 'hello' })): void {
    if (frame.type === 'hello') {
      const { path, attempt, state } = frame
      return this.step({ type: 'attached', link, path, attempt, state })
    }
    const frames = this.#read.get(link) ?? []
    frames.push(frame)
    this.#read.set(link, frames)
    this.#wake()
  }
}
