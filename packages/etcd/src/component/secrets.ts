import { KeyValueFullError } from '@mycelium/interface'
import type {
  KeySpace,
  SpaceItem,
  SpaceRange,
  SpaceReadOptions,
  SpaceStep,
  SpaceTransaction,
  StepResult,
} from '@mycelium/spores'

/** Stores write-once values in a key space that is not served to any client. */
export class Secrets {
  readonly #space: KeySpace

  constructor(space: KeySpace) {
    this.#space = space
  }

  async read(range: SpaceRange, options?: SpaceReadOptions): Promise<readonly SpaceItem[]> {
    return (await this.#run({ success: [{ type: 'get', range, revision: 0 }] }, options)).items
  }

  /** Writes a value unless the key exists. Returns the existing value, or undefined if it wrote. */
  async create(key: string, value: Uint8Array): Promise<Uint8Array | undefined> {
    const { items } = await this.#run({
      compare: [{ range: { key }, of: 'version', is: 'equal', to: 0n }],
      success: [{ type: 'put', key, value, lease: 0n }],
      failure: [{ type: 'get', range: { key }, revision: 0 }],
    })
    return items[0]?.value
  }

  /** Deletes a range, compacts the whole history of the space, and returns the number of keys. */
  async erase(range: SpaceRange): Promise<number> {
    const { count, revision } = await this.#run({ success: [{ type: 'delete', range }] })
    await this.#space.execute({ type: 'compact', revision })
    return count
  }

  async #run(
    parts: Partial<SpaceTransaction> & { readonly success: readonly [SpaceStep] },
    options?: SpaceReadOptions,
  ): Promise<StepResult> {
    const transaction = { type: 'transact', compare: [], failure: [], ...parts } as const
    const outcome = await this.#space.execute(transaction, options)
    // A full key space is the only reason for which these steps are refused.
    if (typeof outcome === 'string') throw new KeyValueFullError('its key spaces have no room')
    return outcome.steps[0] as StepResult
  }
}
