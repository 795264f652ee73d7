/** Keeps the journal of a change in the project's record, and reports its end. See ADR 129. */
import { randomUUID } from 'node:crypto'
import type { AbortOptions } from '@mycelium/interface'
import type { ProjectEngine } from '../../engine/project-engine.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { findGuest } from '../guest/vm.ts'
import type { JournalEntry, ProjectRecord } from '../store.ts'
import { asResumed, type Ending, type Failure, failureEvent, successEvent } from './events.ts'
import { yieldToCommand } from './guarded-update.ts'
import { isRollbackSnapshot } from './snapshot.ts'
import { NEXT_STATE, type State, STORED_STEPS } from './states.ts'

type Fields = Partial<ProjectRecord>

/** A change that is under way. Whoever has one holds the project's lock. */
export class Change {
  readonly context: Context
  /** True if the command that began it has gone. */
  readonly isResumed: boolean
  /** The project's record. Each read and each write of this class renews it. */
  record: ProjectRecord
  entry: JournalEntry

  /** Takes up the change of an entry that the record has already. */
  constructor(context: Context, record: ProjectRecord, entry: JournalEntry, isResumed = false) {
    this.context = context
    this.record = record
    this.entry = entry
    this.isResumed = isResumed
  }

  /** Stores a new entry. A change that it replaces gets its event first. */
  static async begin(
    context: Context,
    name: string,
    wanted: Pick<JournalEntry, 'kind'> & Partial<JournalEntry>,
    call: Call,
  ): Promise<Change> {
    const entry = { id: randomUUID(), ...wanted }
    let record = await context.records.get(name, call)
    if (!call.isGuarded) record = await yieldToCommand(context, record, wanted.kind, call)
    const { underway: earlier } = record
    // A command that tries again keeps what its earlier attempt has reached.
    if (earlier?.id === entry.id) return new Change(context, record, earlier)
    if (earlier && earlier.kind !== 'publish') {
      const replaced = new Change(context, record, earlier, true)
      if (await replaced.hasRolledBack(call)) await replaced.#succeed(call, {})
      else await replaced.fail('replaced', call)
    }
    const change = new Change(context, record, entry)
    await change.write(() => ({ underway: entry }), call)
    return change
  }

  /** The name of the project. */
  get name(): string {
    return this.record.name
  }

  async reload(options: AbortOptions): Promise<ProjectRecord> {
    return (this.record = await this.context.records.get(this.name, options))
  }

  async write(fields: (now: ProjectRecord) => Fields, options: AbortOptions): Promise<void> {
    this.record = await this.context.records.change(this.record, fields, options)
  }

  /** Waits for the project's engine, and repeats `work` if the connection breaks. */
  withEngine<Result>(
    call: Call,
    work: (engine: ProjectEngine, call: Call) => Promise<Result>,
  ): Promise<Result> {
    return withEngineRetries(this.context, this.record, call, work)
  }

  /**
   * Records that the work of a state has succeeded, and enters the next state. The same write
   * stores `fields` in the record, and `noted` in the entry.
   */
  async complete(
    state: State,
    options: AbortOptions,
    fields: Fields = {},
    noted: Pick<JournalEntry, 'seal' | 'former' | 'hasReplaced'> = {},
  ): Promise<void> {
    const next = NEXT_STATE[state]
    if (next === 'ended') await this.#succeed(options, { hasFailedChange: undefined })
    else if (next === 'publishing') {
      // A rollback or a revert gets its event now, so the publishing has an entry of its own.
      const entry = { id: randomUUID(), kind: 'publish', details: this.entry.details } as const
      await this.#succeed(options, { underway: entry, hasFailedChange: undefined })
      this.entry = entry
    } else {
      const progress = { step: STORED_STEPS[next], ...noted }
      await this.write(
        ({ underway }) => ({ ...fields, underway: underway && { ...underway, ...progress } }),
        options,
      )
      this.entry = { ...this.entry, ...progress }
    }
  }

  /** Ends a change that has not done what it was meant to. */
  async fail(failure: Failure, options: AbortOptions, fields: Fields = {}): Promise<void> {
    await this.end(failureEvent(this.name, this.entry, failure), options, fields)
  }

  async #succeed(options: AbortOptions, fields: Fields): Promise<void> {
    const ending = successEvent(this.name, this.entry)
    const isLate = ending && this.isResumed && !this.entry.isRestored
    await this.end(isLate ? asResumed(ending) : ending, options, fields)
  }

  /**
   * Removes the entry, unless the change has ended already. The event comes first, so that a node
   * that dies in between leaves the change to another, which reports it.
   */
  async end(ending: Ending | undefined, options: AbortOptions, fields: Fields): Promise<void> {
    if (!(await this.isUnderway(options))) return
    const { history, clock } = this.context
    // A guarded update has one event for all of its steps.
    const event = ending && !this.record.guarded && { ...ending, occurrence: this.entry.id }
    if (event) history?.record({ ...event, subject: this.name })
    const told = event && { ending: { ...event, at: clock.unixMs() } }
    await this.write(() => ({ underway: undefined, ...told, ...fields }), options)
  }

  /** Reloads the record, and says whether it still has this change's entry. */
  async isUnderway(options: AbortOptions): Promise<boolean> {
    const record = await this.context.records.find(this.name, options)
    if (record?.underway?.id !== this.entry.id) return false
    this.record = record
    return true
  }

  /** True if a rollback has reached the guest, whose hosts then finish it whatever happens. */
  async hasRolledBack(options: AbortOptions): Promise<boolean> {
    const { context, entry } = this
    if (entry.kind !== 'rollback') return false
    if ((await findGuest(context, this.record, options))?.isRollingBack) return true
    const last = (await context.vmDisks.list(this.name, options)).findLast(isRollbackSnapshot)
    return last !== undefined && last.id !== entry.lastUndo
  }
}
