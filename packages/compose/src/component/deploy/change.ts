/** Marks a change as under way in the project's record, and reports how it ends. See ADR 129. */
import { randomUUID } from 'node:crypto'
import type { AbortOptions } from '@mycelium/interface'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { isUnreachable } from '../guest/engine-access.ts'
import { findGuest } from '../guest/vm.ts'
import { isOutage } from '../project-lock.ts'
import type { ProjectRecord, Underway } from '../store.ts'
import { yieldToCommand } from './guarded-update.ts'
import { asResumed, type Ending, mishapOf, successOf } from './events.ts'

/** A change, and the project to which it happens. */
export interface Change {
  readonly context: Context
  readonly record: ProjectRecord
  readonly underway: Underway
  /** True if the command that began it has gone. */
  readonly isResumed?: boolean
}

/** Begins a change under the project's lock. An interrupted one gets its event first. */
export async function begin(
  context: Context,
  { name }: ProjectRecord,
  wanted: Pick<Underway, 'kind'> & Partial<Underway>,
  options: AbortOptions & Pick<Call, 'isGuarded'>,
): Promise<Change> {
  const underway = { id: randomUUID(), ...wanted }
  let before = await context.records.get(name, options)
  if (!options.isGuarded) before = await yieldToCommand(context, before, wanted.kind, options)
  const { underway: earlier } = before
  // A command that tries again keeps what its earlier attempt has reached.
  if (earlier?.id === underway.id) return { context, record: before, underway: earlier }
  if (earlier && earlier.kind !== 'publish') {
    const change = { context, record: before, underway: earlier, isResumed: true }
    if (await hasRolledBack(change, options)) await succeed(change, options)
    else await end(change, mishapOf(name, earlier, 'replaced'), options)
  }
  const record = await context.records.change(before, () => ({ underway }), options)
  return { context, record, underway }
}

/** Records how far a deploy or an update has got, in one step with other fields. */
export async function advance(
  { context, record }: Change,
  progress: Pick<Underway, 'step' | 'seal' | 'hasReplaced'>,
  options: AbortOptions,
  fields: Partial<ProjectRecord> = {},
): Promise<ProjectRecord> {
  const advanced = ({ underway }: ProjectRecord): Partial<ProjectRecord> => ({
    ...fields,
    underway: underway && { ...underway, ...progress },
  })
  return await context.records.change(record, advanced, options)
}

/**
 * Ends a change, unless it has ended already. The event comes first, so that a node that dies in
 * between leaves the change to another, which reports it.
 */
export async function end(
  { context, record: { name }, underway: { id } }: Change,
  ending: Ending | undefined,
  options: AbortOptions,
  fields: Partial<ProjectRecord> = {},
): Promise<void> {
  const record = await context.records.find(name, options)
  if (record?.underway?.id !== id) return
  // A guarded change has one event for all of its steps.
  const event = ending && !record.guarded ? { ...ending, occurrence: id } : undefined
  if (event) context.history?.record({ ...event, subject: name })
  const told = event && { ending: { ...event, at: context.clock.unixMs() } }
  await context.records.change(record, () => ({ underway: undefined, ...told, ...fields }), options)
}

/** Ends a change that has done what it was meant to. */
export async function succeed(
  change: Change,
  options: AbortOptions,
  fields?: Partial<ProjectRecord>,
): Promise<void> {
  const { record, underway, isResumed } = change
  const ending = successOf(record.name, underway)
  const isLate = ending && isResumed && !underway.isRestored
  await end(change, isLate ? asResumed(ending) : ending, options, fields)
}

/** True if an error leaves a change to be finished later, and does not mean that it has failed. */
export function isInterruption(error: unknown, { signal }: AbortOptions): boolean {
  return signal?.aborted === true || isOutage(error) || isUnreachable(error)
}

/** True if a rollback has reached the guest, whose hosts then finish it whatever happens. */
export async function hasRolledBack(
  { context, record, underway }: Change,
  options: AbortOptions,
): Promise<boolean> {
  if (underway.kind !== 'rollback') return false
  if ((await findGuest(context, record, options))?.isRollingBack) return true
  const undo = (await context.vmDisks.list(record.name, options)).findLast(isUndo)
  return undo !== undefined && undo.id !== underway.lastUndo
}

/** True for the snapshot that a rollback takes first. */
export const isUndo = ({ reason }: { readonly reason: string }): boolean => reason === 'rollback'
