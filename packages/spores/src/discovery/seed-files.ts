import type { NetworkId, Signer } from '@mycelium/identity'
import type { AbortOptions, Clock, Place } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import {
  fingerprintOf,
  planSeedFiles,
  type SeedContent,
  servicesOf,
} from '../core/discovery/seed-plan.ts'
import { SeedReader, type SeedReaderDeps, type SeedReaderInit } from './seed-reader.ts'
import { encodeSeedFile } from './seed-wire.ts'
import { SEQUENCE_AHEAD_MS_MAX } from './signed-json.ts'

/** The maximum number of service files that a node maintains. The longest unused ones go first. */
const SERVICES_MAX = 64

export interface SeedFilesDeps extends SeedReaderDeps {
  readonly place: Pick<Place, 'read' | 'write'>
  /** Signs with this node's key. */
  readonly signer: Signer
}

/** A member's access to the seed files at one witness: it writes its own and reads the others. */
export class SeedFiles extends SeedReader {
  readonly #deps: SeedFilesDeps
  readonly #clock: Clock
  readonly #network: NetworkId
  /** Includes services that the node has given up, because clients may still hold their URLs. */
  #services: readonly string[] = []
  #sequence = 0

  constructor(deps: SeedFilesDeps, init: SeedReaderInit) {
    super(deps, init)
    checkType('signer', deps.signer, ['sign'])
    this.#deps = deps
    this.#clock = deps.clock ?? createSystemClock()
    this.#network = init.network
  }

  /** The sequence of the last attempt to publish, or 0. */
  get sequence(): number {
    return this.#sequence
  }

  /** Returns a text that changes whenever `content` needs to be published again. */
  fingerprint(content: SeedContent): string {
    return fingerprintOf(planSeedFiles(content, this.#servicesWith(content).toSorted()))
  }

  /**
   * Writes this node's file and one for each of its services. Calls must not overlap. Rejects with
   * the witness's error.
   */
  async publish(content: SeedContent, options?: AbortOptions): Promise<void> {
    const { place, signer } = this.#deps
    const network = this.#network
    const now = Math.floor(this.#clock.unixMs())
    // A sequence from a clock that was far ahead must not outlast the clock's correction.
    const next = this.#sequence + 1
    const sequence = next > now + SEQUENCE_AHEAD_MS_MAX ? now : Math.max(now, next)
    this.#sequence = sequence
    this.#services = this.#servicesWith(content)
    for (const [path, file] of planSeedFiles(content, this.#services)) {
      const bytes = encodeSeedFile(signer, { network, path }, { ...file, sequence })
      await place.write(`${network}/${path}`, bytes, options)
    }
  }

  #servicesWith({ own }: SeedContent): string[] {
    return [...new Set([...servicesOf(own), ...this.#services])].slice(0, SERVICES_MAX)
  }
}
