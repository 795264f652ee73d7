/** The join codes of one issuer, with their lifetimes and tries. */
import type { MonotonicMs, Random } from '@mycelium/interface'
import { CODE_MEMORY_MS, CODE_TRIES_MAX, CODE_TTL_MS, CODES_MAX } from '../constants.ts'
import { type JoinCode, randomJoinCode } from './join-code.ts'
import type { CodeRefusal } from './model.ts'

/** One exchange with a joiner. Call exactly one of its methods, once. */
export interface CodeTry<Grant> {
  readonly code: JoinCode
  readonly grant: Grant
  readonly expiresAt: MonotonicMs
  /** Returns the try, because the joiner knew the code. */
  succeeded(): void
  /** Returns how many more wrong tries end the code. */
  failed(): number
}

interface Entry<Grant> {
  readonly code: JoinCode
  readonly grant: Grant
  readonly expiresAt: MonotonicMs
  /** The tries that have failed or are still running. */
  tries: number
  failures: number
}

/** `Grant` is what the holder of a code is entitled to. */
export class CodeTable<Grant> {
  readonly #random: Random
  readonly #isUsed: (grant: Grant) => boolean
  /** The codes by tag, oldest first. */
  readonly #entries = new Map<string, Entry<Grant>>()

  constructor(deps: { readonly random: Random; readonly isUsed: (grant: Grant) => boolean }) {
    this.#random = deps.random
    this.#isUsed = deps.isUsed
  }

  /** Adds a code, or returns `undefined` if {@link CODES_MAX} codes are open. */
  add(grant: Grant, now: MonotonicMs): JoinCode | undefined {
    if (this.#entries.size >= CODES_MAX) {
      const ended = [...this.#entries.values()].find((entry) => this.#endOf(entry, now))
      if (ended === undefined) return undefined
      this.#entries.delete(ended.code.tag)
    }
    let code = randomJoinCode(this.#random)
    while (this.#entries.has(code.tag)) code = randomJoinCode(this.#random)
    const expiresAt = now + CODE_TTL_MS
    this.#entries.set(code.tag, { code, grant, expiresAt, tries: 0, failures: 0 })
    return code
  }

  /** Returns the tags of the codes that are open or still remembered. */
  tags(now: MonotonicMs): readonly string[] {
    return [...this.#entries]
      .filter(([, { expiresAt }]) => now < expiresAt + CODE_MEMORY_MS)
      .map(([tag]) => tag)
  }

  /** Begins a try. It counts at once, so that parallel tries cannot exceed the limit. */
  begin(tag: string, now: MonotonicMs): CodeTry<Grant> | CodeRefusal {
    const entry = this.#entries.get(tag)
    if (entry === undefined) return 'unknown'
    const end = this.#endOf(entry, now)
    if (end !== undefined) return end
    entry.tries++
    const { code, grant, expiresAt } = entry
    return {
      code,
      grant,
      expiresAt,
      succeeded: () => void entry.tries--,
      failed: () => CODE_TRIES_MAX - ++entry.failures,
    }
  }

  #endOf({ grant, tries, expiresAt }: Entry<Grant>, now: MonotonicMs): CodeRefusal | undefined {
    if (this.#isUsed(grant)) return 'used'
    if (tries >= CODE_TRIES_MAX) return 'locked'
    return now >= expiresAt ? 'expired' : undefined
  }
}
