import { ConflictError, nodeId, NotReadyError } from '@mycelium/component'
import { createCrypto } from '@mycelium/identity'
import type { AbortOptions, KeyValue, Mutation } from '@mycelium/interface'
import { CONFIG_PREFIX, Mirror, putRecord, readRecord } from '@mycelium/spores'
import * as z from 'zod'
import type { Machine, Roster } from '../core/roster.ts'
import { distribution, role } from './commands.ts'
import type { Context } from './context.ts'

const KEY = `${CONFIG_PREFIX}kubernetes`
/** Machines that are enabled together change the same record: each attempt sees what they did. */
const ATTEMPTS_MAX = 64

/** Loose: what a later version adds outlives a change by this one. */
const schema = z.looseObject({
  distribution,
  machines: z.array(z.looseObject({ node: nodeId, name: z.string(), role, index: z.int() })),
  admissions: z.array(z.looseObject({ node: nodeId, until: z.number() })).optional(),
})

/** The roster in the shared state, as a full node has signed it. */
export class RosterStore implements AsyncDisposable {
  /** As far as this node has heard. */
  known: Roster | undefined
  readonly changes = new EventTarget()
  readonly #context: Context
  readonly #crypto = createCrypto()
  readonly #mirror: Mirror

  constructor(context: Context) {
    this.#context = context
    this.#mirror = new Mirror(context, {
      prefix: KEY,
      changed: (key, current) => {
        if (key !== KEY) return
        try {
          this.known = current && this.#open(current).roster
          this.changes.dispatchEvent(new Event('change'))
        } catch (error) {
          context.logger.log('warn', 'the machines of Kubernetes are not read', { error })
        }
      },
    })
  }

  get machines(): readonly Machine[] {
    return this.known?.machines ?? []
  }

  /** As it is now. */
  async read(options: AbortOptions): Promise<Roster | undefined> {
    const stored = await this.#context.state.get(KEY, options)
    return stored && this.#open(stored).roster
  }

  /** On a full node. @param by - a text refuses, as `ERR_NODE_CONFLICT`; nothing deletes */
  async change<After extends Roster | undefined>(
    by: (now: Roster | undefined) => After | string,
    options: AbortOptions,
  ): Promise<After> {
    const { state, network } = this.#context
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const stored = await state.get(KEY, options)
      const before = stored && this.#open(stored)
      const after = by(before?.roster)
      if (typeof after === 'string') throw new ConflictError(after)
      const content = Buffer.from(JSON.stringify(after ?? null))
      const mutation: Mutation = after
        ? putRecord(this.#context, { network, key: KEY }, content, before?.at)
        : { type: 'delete', range: { key: KEY } }
      const compare = [{ key: KEY, modRevision: stored?.modRevision ?? 0n }]
      if ((await state.transact({ compare, success: [mutation] }, options)).succeeded) return after
    }
    throw new NotReadyError('others change the cluster all the time', { fix: 'try again' })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror.stop()
  }

  #open({ key, value }: KeyValue): { readonly roster: Roster; readonly at: number } {
    try {
      const { network } = this.#context
      const { at, content } = readRecord(this.#crypto, { network, key }, value)
      return { roster: schema.parse(JSON.parse(Buffer.from(content).toString())), at }
    } catch (cause) {
      throw new NotReadyError(`${key} is of a later version`, { fix: 'update this node', cause })
    }
  }
}
