/**
 * Whether the guest could go on here, without I/O: its state is loaded into a QEMU that does
 * nothing more, beside the epochs. A backup counts only then.
 *
 * The memory changes under that QEMU as the next epochs are applied. So a refusal counts only when
 * it comes again while no epoch is applied, which then waits for it: nobody else's epochs are held
 * up for a state that loads.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { partsOf } from './migration-stream.ts'
import type { DeviceState } from './state-difference.ts'

/** Between two looks at what a state consists of. Longer: what cannot be loaded is found later. */
const POLL_INTERVAL_MS = 1_000
/** Far more than QEMU's machines have. */
const PARTS_MAX = 4_096
/** After a QEMU that could not be asked. */
const RETRY_MS = 10_000

export type StateTrialInput =
  /** An epoch is whole here. */
  | { readonly type: 'applied'; readonly state: DeviceState; readonly at: MonotonicMs }
  /** The QEMU that was started waits for a state. */
  | { readonly type: 'started' }
  | { readonly type: 'loaded' }
  /** It does not take the state. */
  | { readonly type: 'refused'; readonly reason: string }
  /** It could not be started, or has died: that says nothing of the state. */
  | { readonly type: 'failed' }

export type StateTrialEffect =
  /** A QEMU that is to wait for a state. */
  | { readonly type: 'start' }
  /** This one. `isAlone`: no epoch is applied until it has answered. */
  | { readonly type: 'load'; readonly state: DeviceState; readonly isAlone: boolean }
  /** The guest cannot go on here. */
  | { readonly type: 'give-up'; readonly reason: string }

export class StateTrialCore {
  #phase: 'none' | 'starting' | 'started' | 'loading' = 'none'
  #isUsable = false
  /** It was refused, perhaps because its memory changed meanwhile. */
  #isDoubted = false
  #nextAt: MonotonicMs = 0
  /** Under trial. */
  #state: DeviceState | undefined
  /** Of QEMU at the active, whose states were loaded. */
  #head: Uint8Array | undefined
  /** What they consisted of. */
  readonly #parts = new Set<string>()

  /** A state was loaded, and none has been refused since. */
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
      this.#state = state
      return [{ type: 'load', state, isAlone: this.#isDoubted }]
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
    if (!isSame(head, this.#head) || this.#parts.size > PARTS_MAX) this.#parts.clear()
    this.#head = head
    for (const part of partsOf(tail)) this.#parts.add(part)
    return []
  }

  #isKnown({ head, tail }: DeviceState): boolean {
    return isSame(head, this.#head) && partsOf(tail).every((part) => this.#parts.has(part))
  }
}

function isSame(one: Uint8Array, other: Uint8Array | undefined): boolean {
  if (one === other) return true
  return one.length === other?.length && one.every((byte, index) => byte === other[index])
}
