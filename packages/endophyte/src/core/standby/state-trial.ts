/**
 * Decides, without I/O, when a standby test-loads a device state into a throwaway QEMU. The standby
 * counts as in sync only after such a trial has succeeded.
 *
 * Trials run while further checkpoints change the memory, which can cause a false rejection. So a
 * rejected trial is repeated with checkpoints held back, and only a second rejection counts. A
 * state that loads therefore never delays the other standbys.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { equalBytes } from '@mycelium/interface/bytes'
import { partsOf } from '../qemu/migration-stream.ts'
import type { DeviceState } from '../checkpoint/state-difference.ts'

/** How often the state is checked for new sections. Longer finds an unloadable state later. */
const POLL_INTERVAL_MS = 1_000
/** The limit on remembered sections, far more than any machine of QEMU has. */
const PARTS_MAX = 4_096
/** The delay after a trial whose QEMU failed. */
const RETRY_MS = 10_000

export type StateTrialInput =
  /** A checkpoint was applied completely. */
  | { readonly type: 'applied'; readonly state: DeviceState; readonly at: MonotonicMs }
  /** The trial QEMU has started and waits for a state. */
  | { readonly type: 'started' }
  | { readonly type: 'loaded' }
  /** QEMU rejected the state. */
  | { readonly type: 'refused'; readonly reason: string }
  /** QEMU did not start or has died, which says nothing about the state. */
  | { readonly type: 'failed' }

export type StateTrialEffect =
  /** Start a trial QEMU. */
  | { readonly type: 'start' }
  /** Load this state. With `isAlone`, apply no checkpoint until the result is known. */
  | { readonly type: 'load'; readonly state: DeviceState; readonly isAlone: boolean }
  /** The guest cannot be resumed on this host. */
  | { readonly type: 'give-up'; readonly reason: string }

export class StateTrialCore {
  #phase: 'none' | 'starting' | 'started' | 'loading' = 'none'
  #isUsable = false
  /** True after one rejection, which concurrent changes to the memory may have caused. */
  #isDoubted = false
  #nextAt: MonotonicMs = 0
  /** The state being tested. */
  #state: DeviceState | undefined
  /** The head of the states that loaded. It identifies the active host's QEMU. */
  #head: Uint8Array | undefined
  /** The sections and subsections of the states that loaded. */
  readonly #parts = new Set<string>()

  /** True if a state has loaded, and none has been finally rejected since. */
  get isUsable(): boolean {
    return this.#isUsable
  }

  step(input: StateTrialInput): StateTrialEffect[] {
    switch (input.type) {
      case 'applied':
        return this.#applied(input.state, input.at)
      case 'started':
        this.#phase = 'started'
        return []
      case 'loaded':
        return this.#loaded()
      case 'refused':
        this.#phase = 'none'
        if (this.#isDoubted) {
          this.#isUsable = false
          return [{ type: 'give-up', reason: input.reason }]
        }
        this.#isDoubted = true
        return this.#start()
      case 'failed':
        this.#phase = 'none'
        this.#nextAt += RETRY_MS
        return []
    }
  }

  #applied(state: DeviceState, at: MonotonicMs): StateTrialEffect[] {
    if (this.#phase === 'started') {
      this.#phase = 'loading'
      // The next checkpoint overwrites the tail.
      this.#state = { ...state, tail: new Uint8Array(state.tail) }
      return [{ type: 'load', state: this.#state, isAlone: this.#isDoubted }]
    }
    if (this.#phase !== 'none' || at < this.#nextAt) return []
    this.#nextAt = at + POLL_INTERVAL_MS
    return this.#isKnown(state) ? [] : this.#start()
  }

  #start(): StateTrialEffect[] {
    this.#phase = 'starting'
    return [{ type: 'start' }]
  }

  #loaded(): StateTrialEffect[] {
    this.#phase = 'none'
    this.#isUsable = true
    this.#isDoubted = false
    const { head, tail } = this.#state ?? {}
    if (head === undefined || tail === undefined) return []
    if (!equalBytes(head, this.#head) || this.#parts.size > PARTS_MAX) this.#parts.clear()
    this.#head = head
    for (const part of partsOf(tail)) this.#parts.add(part)
    return []
  }

  #isKnown({ head, tail }: DeviceState): boolean {
    if (!equalBytes(head, this.#head)) return false
    // A resync brings an equal head in a new array. Keeping it saves the comparison next time.
    this.#head = head
    return partsOf(tail).every((part) => this.#parts.has(part))
  }
}
