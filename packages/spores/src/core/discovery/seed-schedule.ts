/** Decides when a node writes and reads its seed files at one witness. */
import type { MonotonicMs, NodeId } from '@mycelium/interface'

/** The delay from a change to the write, so that changes that come together share one. */
const WRITE_DELAY_MS = 5_000
/** The interval between writes when nothing changes. It shows readers that the node still runs. */
const REWRITE_MS = 86_400_000
/** The delay before the first read, and before the first retry of a write. It then doubles. */
const PAUSE_MS_MIN = 10_000
/** The longest pause. A shorter one finds a moved node sooner, and keeps the witness busier. */
const PAUSE_MS_MAX = 600_000

export type SeedInput =
  /** The current situation. `fingerprint` changes when the files must be rewritten. */
  | { readonly type: 'poll'; readonly fingerprint: string; readonly unreachable: readonly NodeId[] }
  /** A caller waits for the files, so a change that was polled is written without the delay. */
  | { readonly type: 'hurry' }
  | { readonly type: 'written'; readonly isOk: boolean }
  /** A read has ended. `isOwnLost` is true if a file that this node writes is missing or old. */
  | { readonly type: 'read'; readonly isOwnLost: boolean }

/** Work for the shell, which must report its end. At most one of each kind runs at a time. */
export type SeedEffect =
  | { readonly type: 'write' }
  | { readonly type: 'read'; readonly nodes: readonly NodeId[] }

/** The shell polls it about once a second, so it needs no deadline of its own. */
export class SeedSchedule {
  #fingerprint: string | undefined
  #unreachable: ReadonlySet<NodeId> = new Set()
  #writeAt = Infinity
  #writePauseMs = PAUSE_MS_MIN
  #isWriting = false
  /** True if the next write only replaces a lost file, and so holds no news. */
  #isRepair = false
  #readAt = Infinity
  #readPauseMs = PAUSE_MS_MIN
  #isReading = false

  step(input: SeedInput, now: MonotonicMs): SeedEffect[] {
    switch (input.type) {
      case 'poll':
        this.#observe(input.fingerprint, input.unreachable, now)
        return this.#due(now)
      case 'hurry':
        if (this.#writeAt <= now + WRITE_DELAY_MS) this.#writeAt = now
        return this.#due(now)
      case 'written':
        this.#written(input.isOk, now)
        return []
      case 'read':
        this.#isReading = false
        if (input.isOwnLost && !this.#isWriting) {
          this.#isRepair = this.#writeAt > now + PAUSE_MS_MAX
          this.#writeAt = now
        }
        return []
    }
  }

  #observe(fingerprint: string, unreachable: readonly NodeId[], now: MonotonicMs): void {
    if (fingerprint !== this.#fingerprint) {
      this.#writeAt = Math.min(this.#writeAt, now + WRITE_DELAY_MS)
      this.#isRepair = false
    }
    this.#fingerprint = fingerprint
    // One unreachable member is enough, because two groups would otherwise stay apart.
    if (unreachable.length === 0) this.#readAt = Infinity
    else if (unreachable.some((node) => !this.#unreachable.has(node))) this.#readSoon(now)
    this.#unreachable = new Set(unreachable)
  }

  #due(now: MonotonicMs): SeedEffect[] {
    const effects: SeedEffect[] = []
    if (!this.#isWriting && now >= this.#writeAt) {
      this.#isWriting = true
      this.#writeAt = now + REWRITE_MS
      effects.push({ type: 'write' })
    }
    if (!this.#isReading && now >= this.#readAt) {
      this.#isReading = true
      this.#readPauseMs = doubled(this.#readPauseMs)
      this.#readAt = now + this.#readPauseMs
      effects.push({ type: 'read', nodes: [...this.#unreachable] })
    }
    return effects
  }

  #written(isOk: boolean, now: MonotonicMs): void {
    this.#isWriting = false
    if (!isOk) {
      this.#writeAt = Math.min(this.#writeAt, now + this.#writePauseMs)
      this.#writePauseMs = doubled(this.#writePauseMs)
      return
    }
    this.#writePauseMs = PAUSE_MS_MIN
    // Of two nodes that have moved, the one that writes last must read the other's file afterwards.
    if (this.#unreachable.size > 0 && !this.#isRepair) this.#readSoon(now)
    this.#isRepair = false
  }

  #readSoon(now: MonotonicMs): void {
    this.#readPauseMs = PAUSE_MS_MIN
    this.#readAt = Math.min(this.#readAt, now + PAUSE_MS_MIN)
  }
}

const doubled = (pauseMs: number): number => Math.min(2 * pauseMs, PAUSE_MS_MAX)
