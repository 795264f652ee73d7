import type { Clock, MonotonicMs } from '@mycelium/interface'
import type { ServiceDetails } from '@mycelium/spores'
import { DETAIL_CHARS_MAX } from '../../constants.ts'
import type { VmDefinition } from '../definition.ts'

/**
 * The kinds of failed start:
 *
 * - `refused`: QEMU rejected the guest's state. It is retried late, when the active host may have
 *   another QEMU.
 * - `failed`: the host process did not start. It is retried much sooner, and reported again.
 * - `untuned`: the guest has started, but lacks its pinning or its huge pages.
 */
type Kind = 'refused' | 'failed' | 'untuned'

const VALID_MS: Readonly<Record<Kind, number>> = {
  refused: 60 * 60_000,
  failed: 2 * 60_000,
  untuned: 60_000,
}
/**
 * The minimum time between updates of a reason. Each is a write to the shared state, and some
 * reasons contain the name of a temporary file.
 */
const UNCHANGED_MS = 10_000
/** The most VMs that are advertised to other nodes. The newest are kept. */
const NAMED_MAX = 16

interface Refusal {
  readonly why: string
  readonly remedy: string | undefined
  readonly at: MonotonicMs
}

/** Identifies one boot of a VM. After a reboot it may run on a host that refused it before. */
type Guest = Pick<VmDefinition, 'id' | 'bootEpoch'>
const keyOf = ({ id, bootEpoch }: Guest): string => `${id}/${bootEpoch}`

/** The guests that failed to start on this machine, with the reasons. */
export class FailedStarts {
  readonly #clock: Clock
  readonly #kind: Kind
  readonly #all = new Map<string, Refusal>()

  constructor(clock: Clock, kind: Kind = 'refused') {
    this.#kind = kind
    this.#clock = clock
  }

  add(guest: Guest, why: string, remedy?: string): void {
    const key = keyOf(guest)
    const at = this.#clock.now()
    if (at < (this.#all.get(key)?.at ?? -Infinity) + UNCHANGED_MS) return
    this.#all.delete(key) // moves it to the end
    this.#all.set(key, { why, remedy, at })
    const [oldest] = this.#all.keys()
    if (this.#all.size > NAMED_MAX && oldest !== undefined) this.#all.delete(oldest)
  }

  has(guest: Guest): boolean {
    return this.#isValid(this.#all.get(keyOf(guest)))
  }

  delete(guest: Guest): void {
    this.#all.delete(keyOf(guest))
  }

  /** Forgets all entries, for example because QEMU has changed. */
  clear(): void {
    this.#all.clear()
  }

  /** The entries, encoded for this node's service offer. */
  get details(): ServiceDetails {
    const valid = [...this.#all].filter(([, refusal]) => this.#isValid(refusal))
    if (valid.length === 0) return {}
    const entry = (key: string, text: string): string => `${key} ${text}`.slice(0, DETAIL_CHARS_MAX)
    const remedies = valid.flatMap(([key, { remedy }]) => (remedy ? entry(key, remedy) : []))
    return {
      [this.#kind]: valid.map(([key, { why }]) => entry(key, why)),
      ...(remedies.length > 0 && { [`${this.#kind}-remedy`]: remedies }),
    }
  }

  #isValid(refusal: Refusal | undefined): boolean {
    return refusal !== undefined && refusal.at + VALID_MS[this.#kind] > this.#clock.now()
  }
}

/** Returns the reason that a node advertises for not starting a guest, or its remedy. */
export function refusalIn(
  details: ServiceDetails | undefined,
  guest: Guest,
  kind: Kind | `${Kind}-remedy` = 'refused',
): string | undefined {
  const start = `${keyOf(guest)} `
  return details?.[kind]?.find((one) => one.startsWith(start))?.slice(start.length)
}
