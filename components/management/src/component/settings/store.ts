/** The signed records of the settings: one for each revision, and one for the rollout. */
import { isDeepStrictEqual } from 'node:util'
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import { createCrypto } from '@mycelium/identity'
import type { AbortOptions, Mutation } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { type Mirror, readPrefix } from '@mycelium/interface/mirror'
import { readRecord } from '@mycelium/spores'
import * as z from 'zod'
import { NO_ROLL } from '../../core/roll.ts'
import type { SettingEntry } from '../../core/setting-entries.ts'
import { rollFields, type RollRecord } from '../roll/record.ts'
import { REVISIONS_KEPT, SETTINGS_PREFIX, TRY_SECONDS_DEFAULT } from './constants.ts'

const ROLLOUT_KEY = `${SETTINGS_PREFIX}rollout`
const REVISIONS_PREFIX = `${SETTINGS_PREFIX}revisions/`

const revisionKey = (revision: number): string =>
  REVISIONS_PREFIX + String(revision).padStart(10, '0')

// The objects are loose, so that fields of later versions survive an update.
const entries = z.array(
  z.looseObject({ key: z.string(), value: z.unknown().optional(), on: z.string().optional() }),
)
const revisionSchema = z.looseObject({ change: z.string(), leftOut: z.array(z.int()), entries })
const rolloutSchema = z.looseObject({
  ...rollFields,
  entries,
  finishedEntries: entries,
  firstUnfinished: z.int(),
  trySeconds: z.int(),
})

export interface Revision {
  readonly change: string
  readonly leftOut: number[]
  readonly entries: SettingEntry[]
}

/** The target of its roll is the newest revision. */
export interface Rollout extends RollRecord {
  /** The entries of the newest revision. */
  readonly entries: readonly SettingEntry[]
  /** The entries of the last finished revision, while the newest is not finished. */
  readonly finishedEntries: readonly SettingEntry[]
  /** The first of the revisions whose changes lead from `finishedEntries` to `entries`. */
  readonly firstUnfinished: number
  readonly trySeconds: number
}

const revisions = jsonCodec<Revision>(revisionSchema)

const NO_ROLLOUT: Rollout = {
  roll: NO_ROLL,
  entries: [],
  finishedEntries: [],
  firstUnfinished: 1,
  trySeconds: TRY_SECONDS_DEFAULT,
  accepted: [],
}

export class SettingsStore {
  readonly #deps: SignedRecordStoreDeps
  readonly #rollouts: SignedRecordStore<Rollout>
  readonly #revisions: SignedRecordStore<Revision>

  constructor(deps: SignedRecordStoreDeps) {
    this.#deps = deps
    this.#rollouts = new SignedRecordStore(deps, { codec: jsonCodec<Rollout>(rolloutSchema) })
    this.#revisions = new SignedRecordStore(deps, { codec: revisions })
  }

  /** The rollout as this node has last seen it. It needs no majority, and may lag. */
  get rollout(): Rollout | undefined {
    return this.#rollouts.cached.get(ROLLOUT_KEY)?.value
  }

  follow(changed: () => void): Mirror {
    return this.#rollouts.follow({ key: ROLLOUT_KEY }, changed)
  }

  async readRollout(options: AbortOptions): Promise<Rollout> {
    return (await this.#rollouts.read(ROLLOUT_KEY, options))?.value ?? NO_ROLLOUT
  }

  /** Writes the next rollout, unless the record is no longer the one that it was made from. */
  async replace(
    { before, after }: Readonly<Record<'before' | 'after', Rollout>>,
    options: AbortOptions,
  ): Promise<void> {
    await this.#rollouts.update(
      ROLLOUT_KEY,
      (now) => ({ value: after, isUnchanged: !isDeepStrictEqual(now, before) }),
      options,
    )
  }

  /**
   * Changes the rollout with compare-and-swap. A revision is written in the same transaction, under
   * the number of the new target, and replaces the oldest one.
   *
   * @param decide - may be called several times, and throws to refuse
   */
  async commit(
    decide: (now: Rollout) => Promise<{ rollout: Rollout | undefined; revision?: Revision }>,
    options: AbortOptions,
  ): Promise<void> {
    const update = async (now = NO_ROLLOUT) => {
      const { rollout, revision } = await decide(now)
      if (rollout === undefined) return { value: now, isUnchanged: true }
      if (revision === undefined) return { value: rollout }
      const { target } = rollout.roll
      const alongside: Mutation[] = [
        this.#revisions.signedPut(revisionKey(target), revisions.encode(revision)),
        { type: 'delete', range: { key: revisionKey(Math.max(0, target - REVISIONS_KEPT)) } },
      ]
      return { value: rollout, alongside }
    }
    await this.#rollouts.update(ROLLOUT_KEY, update, options)
  }

  async entriesOf(revision: number, options: AbortOptions): Promise<SettingEntry[] | undefined> {
    return (await this.#revisions.read(revisionKey(revision), options))?.value.entries
  }

  /** Lists the revisions that this version can read, oldest first. The author is the signer. */
  async history(options: AbortOptions) {
    const { state, network } = this.#deps
    const crypto = createCrypto()
    return (await readPrefix(state, REVISIONS_PREFIX, signalOnly(options))).flatMap(
      ({ key, value }) => {
        const { writer, at, content } = readRecord(crypto, { network, key }, value)
        const stored = revisions.decode(content, key)
        const revision = Number(key.slice(REVISIONS_PREFIX.length))
        return stored ? [{ ...stored, revision, at, author: { node: writer } }] : []
      },
    )
  }
}
