/** The signed records of the network's components, one for each name. */
import type { ComponentOutline } from '@mycelium/component'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import * as z from 'zod'
import { COMPONENTS_PREFIX } from './constants.ts'

/** One `component add` of an archive. */
export interface Addition {
  /** A random text. Adding an archive again makes nodes forget its failures. */
  readonly token: string
  readonly name: string
  readonly version: string
  /** The id of the archive. */
  readonly id: string
  /** The node that ran the command. */
  readonly by: string
}

export interface DescribedAddition extends Addition {
  readonly outline: ComponentOutline
}

export interface ComponentRecord {
  readonly current?: DescribedAddition | undefined
  /** The version that the full nodes try one at a time, before it becomes `current`. */
  readonly candidate?: DescribedAddition | undefined
}

// The objects are loose, so that fields of later versions survive an update.
const command = z.looseObject({
  summary: z.string(),
  input: z.looseObject({}),
  silenceMs: z.number().optional(),
})
const addition = z.looseObject({
  token: z.string(),
  // The name and the id become parts of paths.
  name: z.string().regex(/^[a-z][a-z0-9-]{0,31}$/),
  id: z.string().regex(/^[0-9a-f]{64}$/),
  version: z.string(),
  by: z.string(),
  outline: z.looseObject({
    startsAlways: z.boolean(),
    records: z.string().optional(),
    commands: z.record(z.string(), command),
  }),
})
const codec = jsonCodec<ComponentRecord>(
  z.looseObject({ current: addition.optional(), candidate: addition.optional() }),
)

/** Returns the versions in a record, the current one first. */
export const additionsIn = ({ current, candidate }: ComponentRecord): DescribedAddition[] =>
  [current, candidate].filter((one) => one !== undefined)

export class ComponentStore {
  readonly #records: SignedRecordStore<ComponentRecord>

  constructor(deps: SignedRecordStoreDeps) {
    this.#records = new SignedRecordStore(deps, { codec })
  }

  /** The records as this node has last seen them. */
  get records(): readonly ComponentRecord[] {
    return this.#records.values
  }

  /** The versions of all components as this node has last seen them. */
  get additions(): readonly DescribedAddition[] {
    return this.#records.values.flatMap(additionsIn)
  }

  /** Returns a record as this node has last seen it. It needs no majority, and may lag. */
  cached(name: string): ComponentRecord {
    return this.#records.cached.get(COMPONENTS_PREFIX + name)?.value ?? {}
  }

  follow(changed: () => void): Mirror {
    return this.#records.follow({ prefix: COMPONENTS_PREFIX }, changed)
  }

  async read(name: string, options: AbortOptions): Promise<ComponentRecord> {
    return (await this.#records.read(COMPONENTS_PREFIX + name, options))?.value ?? {}
  }

  async list(options: AbortOptions): Promise<readonly ComponentRecord[]> {
    return await this.#records.list(COMPONENTS_PREFIX, options)
  }

  /**
   * Changes a record with compare-and-swap. A record without versions is deleted.
   *
   * @param decide - may be called several times, and throws to refuse
   */
  async change(
    name: string,
    decide: (now: ComponentRecord) => ComponentRecord,
    options: AbortOptions,
  ): Promise<void> {
    const update = (now: ComponentRecord = {}) => {
      const next = decide(now)
      return { value: additionsIn(next).length > 0 ? next : undefined, isUnchanged: next === now }
    }
    await this.#records.update(COMPONENTS_PREFIX + name, update, options)
  }

  /** Removes a candidate, unless another has replaced it. */
  async withdraw({ name, token }: Addition, options: AbortOptions): Promise<void> {
    const without = (now: ComponentRecord): ComponentRecord =>
      now.candidate?.token === token ? { ...now, candidate: undefined } : now
    await this.change(name, without, options)
  }
}
