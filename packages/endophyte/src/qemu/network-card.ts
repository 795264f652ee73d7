import type { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { FrameStream, padFrames, takeFrames } from '../core/network/frame-stream.ts'
import { answerTime, takeTimeRequests, timeRequestOf } from '../core/network/host-time.ts'
import type { NetworkCardInit } from '../core/qemu/qemu-machine.ts'

/**
 * The limit on frames queued for QEMU. A guest that is slower than its network loses frames, like
 * any machine. The socket itself holds about 200 KB more.
 */
export const CARD_BYTES_MAX: number = 4 * 1024 * 1024

/**
 * A guest is sent the time once its pauses since the last update add up to this. It also requests
 * the time itself. Longer lets its clock drift further. Shorter wakes a guest process more often,
 * and under emulation each context switch flushes the TLB, which QEMU then shrinks.
 */
const CLOCK_DRIFT_MS_MAX = 25

export interface NetworkCardEvents extends Pick<NetworkCardInit, 'answer' | 'model'> {
  /** Called with whole, length-prefixed frames, except for those that this host answers. */
  readonly onFrames: (frames: Uint8Array) => void
  /** Called when the card stops working. */
  readonly onBroken: (error: Error) => void
}

/** The host's end of the guest's network card. */
export class NetworkCard {
  readonly #socket: Duplex
  /** A driver for a real card may drop short frames, and newer QEMUs do not pad them. */
  readonly #isPadding: boolean
  /** The guest's latest time request. */
  #question: Uint8Array | undefined
  #formerQuestion: Uint8Array | undefined
  #driftMs = 0

  constructor(socket: Duplex, { onFrames, onBroken, answer, model }: NetworkCardEvents) {
    this.#socket = socket
    this.#isPadding = model === 'e1000'
    const stream = new FrameStream()
    socket.on('data', (bytes: Uint8Array) => {
      try {
        const frames = stream.push(bytes)
        if (!frames) return
        const { question, others } = takeTimeRequests(frames)
        const unanswered = answer ? others.flatMap((run) => this.#answer(run, answer)) : others
        for (const run of unanswered) onFrames(run)
        if (!question) return
        this.#question = question
        this.#tell(question)
      } catch (error) {
        socket.destroy()
        onBroken(error as Error)
      }
    })
  }

  /** Delivers frames to the guest. The caller must not change the array afterwards. */
  deliver(frames: Uint8Array): void {
    if (this.#socket.writableLength + frames.length > CARD_BYTES_MAX) return
    if (this.#socket.writable) this.#socket.write(this.#isPadding ? padFrames(frames) : frames)
  }

  /** Has the time sent once when the guest resumes. It may have asked its former host. */
  wasLoaded(mac: string): void {
    this.#formerQuestion = timeRequestOf(mac)
  }

  /** Reports a pause, before the guest resumes. Only a guest that has asked is sent the time. */
  wasPaused(ms: number): void {
    this.#driftMs += ms
    const isDue = this.#driftMs >= CLOCK_DRIFT_MS_MAX
    const question = this.#formerQuestion ?? (isDue ? this.#question : undefined)
    this.#formerQuestion = undefined
    if (question) this.#tell(question)
  }

  /** Delivers the replies to some frames, and returns the other frames. */
  #answer(
    frames: Uint8Array,
    answer: NonNullable<NetworkCardInit['answer']>,
  ): readonly Uint8Array[] {
    return takeFrames(frames, (start, end) => {
      const reply = answer(frames.subarray(start, end))
      if (reply) this.deliver(reply)
      return reply !== undefined
    })
  }

  #tell(question: Uint8Array): void {
    this.#driftMs = 0
    this.deliver(answerTime(question, Date.now()))
  }

  /**
   * Resolves when all frames sent before the call have been emitted. Each turn of the event loop
   * reads each socket until it is empty (libuv reads up to 2 MB, ten times a socket's capacity). It
   * takes two turns, because the first may already have passed this socket.
   */
  async drained(): Promise<void> {
    await nextTurn()
    await nextTurn()
  }
}
