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

/** Values that are written once, in a key space that is served to nobody. */
export class Secrets {
  readonly #space: KeySpace

  constructor(space: KeySpace) {
    this.#space = space
  }

  async read(range: SpaceRange, options?: SpaceReadOptions): Promise<readonly SpaceItem[]> {
    return (await this.#run({ success: [{ type: 'get', range, revision: 0 }] }, options)).items
  }

  /** @returns what stood there, and stays; `undefined`: `value` stands there now */
  async create(key: string, value: Uint8Array): Promise<Uint8Array | undefined> {
    const { items } = await this.#run({
      compare: [{ range: { key }, of: 'version', is: 'equal', to: 0n }],
      success: [{ type: 'put', key, value, lease: 0n }],
      failure: [{ type: 'get', range: { key }, revision: 0 }],
    })
    return items[0]?.value
  }

  /** With all history of the space. @returns how many there were */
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
    // Nothing else refuses these steps.
    if (typeof outcome === 'string') throw new KeyValueFullError('its key spaces have no room')
    return outcome.steps[0] as StepResult
  }
}
