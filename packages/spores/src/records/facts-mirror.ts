/**
 * Mirrors a network's identity facts in the shared state. So every member that reads the state
 * learns each fact, even if it has never met the authority that issued it.
 */
import { decodeEnvelope, decodeFact, nodeIdOf } from '@mycelium/identity'
import { KeyValueDeniedError, type KeyValueState } from '@mycelium/interface'
import { checkFields } from '@mycelium/interface/arguments'
import type { Defaulted } from '@mycelium/interface'
import { Mirror, type MirrorDeps } from '@mycelium/interface/mirror'
import { FACTS_PREFIX } from '../constants.ts'
import { factKey } from './write-policy.ts'

/** This node's store of facts, as the identity package provides it. */
export interface FactSource {
  /** Returns the envelopes of the currently valid facts. */
  facts(): readonly Uint8Array[]
  /** Takes in envelopes from other nodes. */
  learn(envelopes: readonly Uint8Array[]): Promise<void>
}

export interface FactsMirrorDeps extends MirrorDeps {
  readonly state: KeyValueState
  readonly source: FactSource
}

/** Copies facts in both directions between this node and the shared state. */
export class FactsMirror implements AsyncDisposable {
  readonly #deps: Defaulted<FactsMirrorDeps>
  readonly #mirror: Mirror
  readonly #stored = new Set<string>()
  readonly #stopped = new AbortController()
  #writing: Promise<void> = Promise.resolve()

  constructor(deps: Defaulted<FactsMirrorDeps>) {
    checkFields('deps', deps, {
      state: ['range', 'watch'],
      logger: ['log'],
      source: ['facts', 'learn'],
    })
    this.#deps = deps
    this.#mirror = new Mirror(deps, {
      prefix: FACTS_PREFIX,
      changed: (key, current) => {
        if (current === undefined) return void this.#stored.delete(key)
        this.#stored.add(key)
        // The source ignores an invalid fact, whoever wrote it.
        deps.source.learn([current.value]).catch((error: unknown) => {
          deps.logger.log('warn', 'fact not learned', { key, error: String(error) })
        })
      },
    })
    void this.#mirror.whole.then(() => this.publish())
  }

  /** Writes the local facts that the state may lack. */
  publish(): void {
    this.#writing = this.#writing.then(() => this.#publishAll())
  }

  /** Never rejects. A failed write is retried with the next fact, or after the next start. */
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
        // A denial concerns only this fact. Any other error would also hit the rest.
        if (!(error instanceof KeyValueDeniedError)) return
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the facts mirror has stopped'))
    await this.#mirror.stop()
    await this.#writing
  }
}
