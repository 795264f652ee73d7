import { ConflictError, nodeId } from '@mycelium/component'
import { jsonCodec, SignedRecordStore } from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'
import type { Mirror } from '@mycelium/interface/mirror'
import * as z from 'zod'
import type { Machine, Roster } from '../core/roster.ts'
import { distribution, role } from './commands.ts'
import type { Context } from './context.ts'
import { ROSTER_KEY } from './secret.ts'

/** Many attempts are allowed, because machines that are enabled together contend for one record. */
const ATTEMPTS_MAX = 64

/** The schema is loose, so that an update preserves the fields of later versions. */
const schema = z.looseObject({
  distribution,
  machines: z.array(z.looseObject({ node: nodeId, name: z.string(), role, index: z.int() })),
  admissions: z.array(z.looseObject({ node: nodeId, until: z.number() })).optional(),
})

/** Stores the roster in the shared state, signed by a full node. */
export class RosterStore implements AsyncDisposable {
  /** The locally cached roster, which may be stale. */
  known: Roster | undefined
  readonly changes = new EventTarget()
  readonly #records: SignedRecordStore<Roster>
  readonly #mirror: Mirror

  constructor(context: Context) {
    const codec = jsonCodec<Roster>(schema)
    this.#records = new SignedRecordStore(context, { codec, attemptsMax: ATTEMPTS_MAX })
    this.#mirror = this.#records.follow({ key: ROSTER_KEY }, ({ isUnreadable }) => {
      // The last readable roster stays in effect, so that the cluster keeps its machines.
      if (isUnreadable) return
      this.known = this.#records.cached.get(ROSTER_KEY)?.value
      this.changes.dispatchEvent(new Event('change'))
    })
  }

  get machines(): readonly Machine[] {
    return this.known?.machines ?? []
  }

  /** Reads the current roster from the shared state. */
  async read(options: AbortOptions): Promise<Roster | undefined> {
    return (await this.#records.read(ROSTER_KEY, options))?.value
  }

  /**
   * Updates the roster, on a full node.
   * @param by - returns the new roster, a string to refuse with `ERR_NODE_CONFLICT`, or undefined
   * to delete it
   */
  async change<After extends Roster | undefined>(
    by: (now: Roster | undefined) => After | string,
    options: AbortOptions,
  ): Promise<After> {
    const decide = (now: Roster | undefined) => {
      const value = by(now)
      if (typeof value === 'string') throw new ConflictError(value)
      return { value }
    }
    return (await this.#records.update<After>(ROSTER_KEY, decide, options)).value
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }
}
