/** The signed record of the network's release. */
import { isDeepStrictEqual } from 'node:util'
import { VERSION } from '@mycelium/component/core'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import * as z from 'zod'
import { NO_UPGRADE, type Upgrade } from '../../core/upgrade.ts'
import { rollFields } from '../roll/record.ts'
import { HOLD_SECONDS_MAX, TRY_SECONDS_MAX, TRY_SECONDS_MIN, UPGRADE_KEY } from './constants.ts'

const version = z.string().regex(VERSION)
const release = z.looseObject({ id: z.string().regex(/^[0-9a-f]{64}$/), version })
const texts = z.array(z.string())

/** Old and new daemons share this record in every upgrade, so it only gains optional fields. */
const schema = z.looseObject({
  ...rollFields,
  release: release.optional(),
  former: z.looseObject({ release: release.optional() }).optional(),
  floor: version.optional(),
  trySeconds: z.int().min(TRY_SECONDS_MIN).max(TRY_SECONDS_MAX),
  holdSeconds: z.int().min(1).max(HOLD_SECONDS_MAX),
  isPaused: z.boolean().optional(),
  skipped: texts,
  renewal: z.looseObject({ waits: texts, left: texts }).optional(),
  renewalCount: z.int().min(1).optional(),
  doneAt: z.number().optional(),
})

export class UpgradeStore {
  readonly #records: SignedRecordStore<Upgrade>

  constructor(deps: SignedRecordStoreDeps) {
    this.#records = new SignedRecordStore(deps, { codec: jsonCodec<Upgrade>(schema) })
  }

  /** The record as this node has last seen it. It needs no majority, and may lag. */
  get cached(): Upgrade | undefined {
    return this.#records.cached.get(UPGRADE_KEY)?.value
  }

  follow(changed: () => void): Mirror {
    return this.#records.follow({ key: UPGRADE_KEY }, changed)
  }

  async read(options: AbortOptions): Promise<Upgrade> {
    return (await this.#records.read(UPGRADE_KEY, options))?.value ?? NO_UPGRADE
  }

  /**
   * Changes the record with compare-and-swap. Resolves to the new one.
   *
   * @param change - may be called several times, and throws to refuse
   */
  async change(change: (now: Upgrade) => Upgrade, options: AbortOptions): Promise<Upgrade> {
    let value = NO_UPGRADE
    const update = (now = NO_UPGRADE) => {
      value = change(now)
      return { value, isUnchanged: JSON.stringify(value) === JSON.stringify(now) }
    }
    await this.#records.update(UPGRADE_KEY, update, options)
    return value
  }

  /** Writes the next record, unless the stored one is no longer the one that it was made from. */
  async replace(
    { before, after }: Readonly<Record<'before' | 'after', Upgrade>>,
    options: AbortOptions,
  ): Promise<void> {
    if (JSON.stringify(after) === JSON.stringify(before)) return
    await this.change((now) => (isDeepStrictEqual(now, before) ? after : now), options)
  }
}
