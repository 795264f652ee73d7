import type { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { FrameStream } from '../core/frame-stream.ts'
import { answerTime, takeTimeQuestions } from '../core/host-time.ts'

/**
 * What may wait for QEMU: a guest that is slower than its network loses frames, as any machine
 * does. The socket itself holds about 200 KB more.
 */
export const CARD_BYTES_MAX: number = 4 * 1024 * 1024

/**
 * A guest hears the time when it has stood still for so long since it last did; it also asks by
 * itself. Longer: its clock is further off. Shorter: a process of it wakes more often, and under
 * emulation each change of process empties the TLB, which QEMU then makes smaller.
 */
const UNTOLD_MS_MAX = 25

export interface NetworkCardEvents {
  /** Whole frames, each behind its length; without those that ask for the time. */
  readonly onFrames: (frames: Uint8Array) => void
  /** Nothing goes through it any more. */
  readonly onBroken: (error: Error) => void
}

/** Our end of the guest's network card. */
export class NetworkCard {
  readonly #socket: Duplex
  /** By which the guest asked for the time. */
  #question: Uint8Array | undefined
  #untoldMs = 0

  constructor(socket: Duplex, { onFrames, onBroken }: NetworkCardEvents) {
    this.#socket = socket
    const stream = new FrameStream()
    socket.on('data', (bytes: Uint8Array) => {
      try {
        const frames = stream.push(bytes)
        if (!frames) return
        const { question, others } = takeTimeQuestions(frames)
        for (const other of others) onFrames(other)
        if (!question) return
        this.#question = question
        this.#tell(question)
      } catch (error) {
        socket.destroy()
        onBroken(error as Error)
      }
    })
  }

  /** For the guest. The array must not change any more. */
  deliver(frames: Uint8Array): void {
    if (this.#socket.writableLength + frames.length > CARD_BYTES_MAX) return
    if (this.#socket.writable) this.#socket.write(frames)
  }

  /** To be called before the guest goes on. Nothing happens if it never asked. */
  stoodStill(ms: number): void {
    this.#untoldMs += ms
    if (this.#question && this.#untoldMs >= UNTOLD_MS_MAX) this.#tell(this.#question)
  }

  #tell(question: Uint8Array): void {
    this.#untoldMs = 0
    this.deliver(answerTime(question, Date.now()))
  }

  /**
   * Resolves when everything was told that the guest had sent before the call. The event loop reads
   * sockets between two turns, each until it is empty (libuv: up to 2 MB, ten times what a socket
   * holds): in the first turn it may have been over with ours already.
   */
  async drained(): Promise<void> {
    await nextTurn()
    await nextTurn()
  }
}
