/** Reports the streams of a bridge as events, from which each side writes its audit log. */
import type { MultiplexedStream } from '@mycelium/endpoints'
import type { Clock } from '@mycelium/interface'
import { REFUSALS_INTERVAL_MS } from './constants.ts'
import type { Direction } from './transport.ts'
import type { StreamName } from './wire.ts'

export interface StreamEvents {
  /** A stream was accepted. */
  opened: StreamName & { readonly direction: Direction }
  /** An accepted stream has ended. */
  closed: StreamEvents['opened'] & {
    readonly durationMs: number
    readonly sentBytes: number
    readonly receivedBytes: number
    /** False if it was reset. */
    readonly isComplete: boolean
  }
  /**
   * This side has refused `count` streams, and this is the last of them. There is at most one such
   * event in 10 s.
   */
  refused: StreamName & { readonly why: string; readonly count: number }
}

type Emit = <Type extends keyof StreamEvents>(type: Type, detail: StreamEvents[Type]) => void

export class StreamJournal {
  readonly #clock: Clock
  readonly #emit: Emit
  /** For each open stream, a promise that resolves after its `closed` event. */
  readonly #open = new Set<Promise<void>>()
  #unreported: StreamEvents['refused'] | undefined
  #cancelInterval: (() => void) | undefined

  constructor(clock: Clock, emit: Emit) {
    this.#clock = clock
    this.#emit = emit
  }

  get streamCount(): number {
    return this.#open.size
  }

  /** Reports an accepted stream now, and again when it closes. */
  follow(stream: MultiplexedStream, opened: StreamEvents['opened']): void {
    const openedAt = this.#clock.now()
    const { promise, resolve } = Promise.withResolvers<void>()
    const onClose = (): void => {
      this.#open.delete(promise)
      resolve()
      const { sentBytes, receivedBytes, readableEnded, writableFinished } = stream
      const durationMs = Math.round(this.#clock.now() - openedAt)
      const isComplete = readableEnded && writableFinished
      this.#emit('closed', { ...opened, durationMs, sentBytes, receivedBytes, isComplete })
    }
    this.#open.add(promise)
    this.#emit('opened', opened)
    if (stream.closed) onClose()
    else stream.once('close', onClose)
  }

  refused(stream: StreamName, why: string): void {
    this.#unreported = { ...stream, why, count: (this.#unreported?.count ?? 0) + 1 }
    if (this.#cancelInterval === undefined) this.#reportRefusals()
  }

  /** Reports what is left. The caller has destroyed all streams. */
  async stop(): Promise<void> {
    await Promise.all(this.#open)
    this.#cancelInterval?.()
    if (this.#unreported !== undefined) this.#emit('refused', this.#unreported)
    this.#unreported = undefined
  }

  #reportRefusals(): void {
    const refused = this.#unreported
    this.#unreported = undefined
    this.#cancelInterval = undefined
    if (refused === undefined) return
    const at = this.#clock.now() + REFUSALS_INTERVAL_MS
    this.#cancelInterval = this.#clock.schedule(at, () => this.#reportRefusals())
    this.#emit('refused', refused)
  }
}
