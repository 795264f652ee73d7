/** The one signed record of the turn, the drains and the reboots. */
import {
  jsonCodec,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import * as z from 'zod'
import { NO_TURN, type TurnRecord } from '../../core/turn.ts'

const KEY = 'config/turn'

const texts = z.lazy(() => z.array(z.string()))
/** The objects are loose, so that fields of later versions survive an update. */
const schema = z.lazy(() =>
  z.looseObject({
    turn: z.looseObject({ node: z.string(), purpose: z.string() }).optional(),
    drains: z.array(
      z.looseObject({
        node: z.string(),
        purpose: z.enum(['drain', 'reboot', 'shutdown']),
        phase: z.enum(['draining', 'drained', 'resuming']),
        isForGood: z.boolean(),
        accepted: texts,
        moved: texts,
        waits: texts.optional(),
        before: z.string().optional(),
      }),
    ),
    queue: z
      .array(z.looseObject({ node: z.string(), bootId: z.string(), accepted: texts }))
      .optional(),
    window: z
      .looseObject({ from: z.string(), to: z.string(), timeZone: z.string(), accepted: texts })
      .optional(),
    rebootWaits: texts.optional(),
  }),
)

/** Returns true if both would be stored alike. Parsing gives the fields a fixed order. */
export function isSame(one: TurnRecord, other: TurnRecord): boolean {
  return JSON.stringify(schema.parse(one)) === JSON.stringify(schema.parse(other))
}

export class TurnStore {
  readonly #records: SignedRecordStore<TurnRecord>

  constructor(deps: SignedRecordStoreDeps) {
    this.#records = new SignedRecordStore(deps, { codec: jsonCodec<TurnRecord>(schema) })
  }

  /** The record as this node has last seen it. It needs no majority, and may lag. */
  get cached(): TurnRecord {
    return this.#records.cached.get(KEY)?.value ?? NO_TURN
  }

  follow(changed: () => void): Mirror {
    return this.#records.follow({ key: KEY }, changed)
  }

  async read(options: AbortOptions): Promise<TurnRecord> {
    return (await this.#records.read(KEY, options))?.value ?? NO_TURN
  }

  /**
   * Changes the record with compare-and-swap, and deletes it once it says nothing.
   * @param decide - may be called several times, and throws to refuse
   */
  async change(decide: (now: TurnRecord) => TurnRecord, options: AbortOptions): Promise<void> {
    await this.#records.update(
      KEY,
      (now = NO_TURN) => {
        const next = decide(now)
        return { value: isSame(next, NO_TURN) ? undefined : next, isUnchanged: isSame(next, now) }
      },
      options,
    )
  }
}
