import { unlessAborted } from '@mycelium/interface/system'
import type { FromHost } from '../host-protocol/host-wire.ts'

type Kind = Extract<FromHost, { readonly type: 'ask-turn' }>['kind']

/** A host process's access to its daemon's queue of heavy work. Without a daemon it goes ahead. */
export class HostTurns {
  readonly #tell: (message: FromHost) => boolean
  readonly #waiting = new Map<number, { readonly kind: Kind; readonly begin: () => void }>()
  #hasQueue = false
  #lastId = 0
  #lastBoot: Disposable | undefined

  /** @param tell - returns false if there is no daemon */
  constructor(tell: (message: FromHost) => boolean) {
    this.#tell = tell
  }

  get isBootWaiting(): boolean {
    return [...this.#waiting.values()].some(({ kind }) => kind === 'boot')
  }

  /** Says whether a daemon with a queue is connected. One of an earlier release has none. */
  setQueue(hasQueue: boolean): void {
    this.#hasQueue = hasQueue
    if (!hasQueue) for (const { begin } of this.#waiting.values()) begin()
  }

  granted(id: number): void {
    this.#waiting.get(id)?.begin()
  }

  /** Resolves when the work may begin. The daemon ends the turn of a boot by itself. */
  async take(kind: Kind, signal: AbortSignal, how?: { isEarly: true }): Promise<Disposable> {
    const id = ++this.#lastId
    const turn = {
      [Symbol.dispose]: () => void (this.#hasQueue && this.#tell({ type: 'end-turn', id })),
    }
    if (kind === 'boot') {
      // A boot begins again after a late lease, and must not wait for its own earlier turn.
      this.#lastBoot?.[Symbol.dispose]()
      this.#lastBoot = turn
    }
    if (!this.#hasQueue || !this.#tell({ type: 'ask-turn', id, kind, ...how })) return turn
    const { promise, resolve: begin } = Promise.withResolvers<void>()
    this.#waiting.set(id, { kind, begin })
    try {
      await unlessAborted(promise, signal)
      return turn
    } catch (error) {
      turn[Symbol.dispose]()
      throw error
    } finally {
      this.#waiting.delete(id)
    }
  }
}
