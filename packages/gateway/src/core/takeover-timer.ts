import type { FencingEpoch, MonotonicMs } from '@mycelium/interface'
import type { HostMessage } from './gateway-port.ts'

/**
 * Measures how long a guest's output stands still when another host resumes it: from the former
 * host's last sign of life to the new host's first release. If output was already waiting by then,
 * it counts from the first such frame. Output that is not held has no releases, and a guest that
 * boots loses its clients, so neither is measured.
 */
export class TakeoverTimer {
  #fencing: FencingEpoch = 0n
  #last: { readonly fencing: FencingEpoch; readonly at: MonotonicMs } | undefined
  /** When the first frame since the last release arrived. */
  #heldAt: MonotonicMs = Infinity

  /** Reports the former host's last sign of life. An idle guest's last release is much older. */
  lost(aliveAt: MonotonicMs): void {
    const last = this.#last
    if (last?.fencing !== this.#fencing) return
    this.#last = { ...last, at: Math.max(last.at, Math.min(aliveAt, this.#heldAt)) }
  }

  /** Takes a message of any host. Returns the wait in ms if this message ends a takeover. */
  step(message: HostMessage, now: MonotonicMs): number | undefined {
    const { type, fencing } = message
    if (type === 'activate' && fencing > this.#fencing) {
      this.#fencing = fencing
      if (message.from === undefined) this.#last = undefined
    }
    if (fencing !== this.#fencing) return undefined
    if (type === 'sent') this.#heldAt = Math.min(this.#heldAt, now)
    if (type !== 'release' && type !== 'open') return undefined
    this.#heldAt = Infinity
    const last = this.#last
    this.#last = type === 'release' ? { fencing, at: now } : undefined
    return last && last.fencing < fencing ? now - last.at : undefined
  }
}

/** Measures how long a guest that boots again is silent: from its last frame to its first. */
export class RebootTimer {
  #fencing: FencingEpoch = 0n
  #sentAt: MonotonicMs | undefined
  #hasBooted = false

  /** Takes a message of any host. Returns the silence in ms if this message ends one. */
  step(message: HostMessage, now: MonotonicMs): number | undefined {
    if (message.type === 'activate' && message.fencing > this.#fencing) {
      this.#fencing = message.fencing
      this.#hasBooted ||= message.from === undefined
    }
    if (message.type !== 'sent' || message.fencing !== this.#fencing) return undefined
    const since = this.#hasBooted ? this.#sentAt : undefined
    this.#hasBooted = false
    this.#sentAt = now
    return since === undefined ? undefined : now - since
  }
}
