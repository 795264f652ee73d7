import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { ServiceDetails } from '@mycelium/spores'
import { DETAIL_CHARS_MAX } from '../constants.ts'
import type { VmDefinition } from './definition.ts'

/**
 * - `refused`: QEMU did not take the guest; it is tried again when its active may have another QEMU
 * - `failed`: its host did not start; that is tried again much sooner, and then told anew
 */
type Kind = 'refused' | 'failed'

const VALID_MS: Readonly<Record<Kind, number>> = { refused: 60 * 60_000, failed: 2 * 60_000 }
/** Each new reason is a write to the shared state, and some name a temporary file. */
const UNCHANGED_MS = 10_000
/** Of VMs that are named to others, the newest. */
const NAMED_MAX = 16

interface Refusal {
  readonly why: string
  readonly at: MonotonicMs
}

/** A VM that boots anew has another guest, which may run where the last could not go on. */
type Guest = Pick<VmDefinition, 'id' | 'bootEpoch'>
const keyOf = ({ id, bootEpoch }: Guest): string => `${id}/${bootEpoch}`

/** Guests that this machine did not take, and why. */
export class FailedStarts {
  readonly #clock: Clock
  readonly #kind: Kind
  readonly #all = new Map<string, Refusal>()

  constructor(clock: Clock, kind: Kind = 'refused') {
    this.#kind = kind
    this.#clock = clock
  }

  add(guest: Guest, why: string): void {
    const key = keyOf(guest)
    const at = this.#clock.now()
    if (at < (this.#all.get(key)?.at ?? -Infinity) + UNCHANGED_MS) return
    this.#all.delete(key) // to the end
    this.#all.set(key, { why, at })
    const [oldest] = this.#all.keys()
    if (this.#all.size > NAMED_MAX && oldest !== undefined) this.#all.delete(oldest)
  }

  has(guest: Guest): boolean {
    return this.#isValid(this.#all.get(keyOf(guest)))
  }

  delete(guest: Guest): void {
    this.#all.delete(keyOf(guest))
  }

  /** QEMU is another one. */
  clear(): void {
    this.#all.clear()
  }

  /** For other nodes. */
  get details(): ServiceDetails {
    const valid = [...this.#all].filter(([, refusal]) => this.#isValid(refusal))
    if (valid.length === 0) return {}
    return {
      [this.#kind]: valid.map(([key, { why }]) => `${key} ${why}`.slice(0, DETAIL_CHARS_MAX)),
    }
  }

  #isValid(refusal: Refusal | undefined): boolean {
    return refusal !== undefined && refusal.at + VALID_MS[this.#kind] > this.#clock.now()
  }
}

/** Why a node did not take a guest, as it says itself. */
export function refusalIn(
  details: ServiceDetails | undefined,
  guest: Guest,
  kind: Kind = 'refused',
): string | undefined {
  const start = `${keyOf(guest)} `
  return details?.[kind]?.find((one) => one.startsWith(start))?.slice(start.length)
}
