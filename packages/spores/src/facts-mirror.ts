/**
 * Facts of a network in the shared state: what any authority has stated is kept there too, and
 * comes to every member that reads the state, also to one that has never met who stated it.
 */
import { decodeEnvelope, decodeFact, nodeIdOf } from '@mycelium/identity'
import { KeyValueDeniedError, type KeyValueState } from '@mycelium/interface'
import type { Defaulted } from '@mycelium/interface'
import { FACTS_PREFIX } from './constants.ts'
import { Mirror, type MirrorDeps } from './mirror.ts'
import { factKey } from './write-policy.ts'

/** Facts of this node and its peers, as the identity package has them. */
export interface FactSource {
  /** Envelopes that count now. */
  facts(): readonly Uint8Array[]
  /** Takes envelopes that others have. */
  learn(envelopes: readonly Uint8Array[]): Promise<void>
}

export interface FactsMirrorDeps extends MirrorDeps {
  readonly state: KeyValueState
  readonly source: FactSource
}

/** Brings facts from the state here, and from here to the state. */
export class FactsMirror implements AsyncDisposable {
  readonly #deps: Defaulted<FactsMirrorDeps>
  readonly #mirror: Mirror
  readonly #stored = new Set<string>()
  readonly #stopped = new AbortController()
  #writing: Promise<void> = Promise.resolve()

  constructor(deps: Defaulted<FactsMirrorDeps>) {
    this.#deps = deps
    this.#mirror = new Mirror(deps, {
      prefix: FACTS_PREFIX,
      changed: (key, current) => {
        if (current === undefined) return void this.#stored.delete(key)
        this.#stored.add(key)
        // One that does not count is ignored there, whoever has written it.
        deps.source.learn([current.value]).catch((error: unknown) => {
          deps.logger.log('warn', 'fact not learned', { key, error: String(error) })
        })
      },
    })
    void this.#mirror.whole.then(() => this.publish())
  }

  /** Something counts here that may not stand there yet. */
  publish(): void {
    this.#writing = this.#writing.then(() => this.#publishAll())
  }

  /** Never rejects: what was not written is written with the next fact, or after the next start. */
  async #publishAll(): Promise<void> {
    const { source, state, logger } = this.#deps
    const { signal } = this.#stopped
    for (const value of source.facts()) {
      const { issuer, number } = decodeFact(decodeEnvelope(value).body)
      const key = factKey(nodeIdOf(issuer), number)
      if (this.#stored.has(key) || signal.aborted) continue
      try {
        const put = { type: 'put', key, value } as const
        await state.transact({ compare: [{ key, modRevision: 0n }], success: [put] }, { signal })
        this.#stored.add(key)
      } catch (error) {
        if (!signal.aborted) logger.log('debug', 'fact not shared', { key, error: String(error) })
        // One that is refused says nothing of the next; whatever else fails would fail for all.
        if (!(error instanceof KeyValueDeniedError)) return
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the facts are shared no more'))
    await this.#mirror.stop()
    await this.#writing
  }
}
