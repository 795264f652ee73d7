/** Ends guarded changes. Each gets exactly one event, whichever node tells the history. */
import type { AbortOptions } from '@mycelium/interface'
import { endAs, type GuardedChange } from '../../core/updates/guarded-change.ts'
import { eventTypeOf, outcomesAfter, outcomesAfterCommand } from '../../core/updates/outcomes.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord, Underway } from '../store.ts'
import type { ImagesCheck } from './schemas.ts'
import { changeUpdates } from './store.ts'

/** Stores the state of a project's guarded change. It needs the project's lock. */
export async function saveGuarded(
  { records }: Context,
  record: ProjectRecord,
  change: GuardedChange,
  options: AbortOptions,
): Promise<ProjectRecord> {
  // A node that has lost the lock must not bring back a change that has ended.
  const saved = ({ guarded }: ProjectRecord): Partial<ProjectRecord> =>
    guarded?.id === change.id ? { guarded: { ...change, waiterCount: guarded.waiterCount } } : {}
  return await records.change(record, saved, options)
}

/** Tells the history the stored outcome of a change, and removes the change from the record. */
export async function reportGuarded(
  { records, history, clock }: Context,
  record: ProjectRecord,
  change: GuardedChange,
  options: AbortOptions,
): Promise<ProjectRecord> {
  const { name } = record
  const at = clock.unixMs()
  const { outcome, message } = outcomesAfter({}, name, change, at).last
  const isTrouble = outcome !== 'updated'
  const event = { type: eventTypeOf(outcome), message, isTrouble, occurrence: change.id }
  history?.record({ ...event, subject: name })
  const ended = ({ guarded, updates = {} }: ProjectRecord): Partial<ProjectRecord> => {
    if (guarded?.id !== change.id) return {}
    const check = updates.check && checkAfter(updates.check, change)
    return {
      ...{ guarded: undefined, ending: { ...event, at } },
      updates: { ...updates, check, ...outcomesAfter(updates, name, change, at) },
      ...(outcome === 'updated' && { hasFailedChange: undefined }),
    }
  }
  return await records.change(record, ended, options)
}

/** Lets a change that a person begins take the place of a guarded one, and of its findings. */
export async function yieldToCommand(
  context: Context,
  before: ProjectRecord,
  kind: Underway['kind'],
  options: AbortOptions,
): Promise<ProjectRecord> {
  let record = before
  const { guarded } = before
  if (guarded) {
    const ended = guarded.outcome ? guarded : endAs(guarded, 'replaced')
    await saveGuarded(context, record, ended, options)
    await reportGuarded(context, record, ended, options)
    // The event above also covers the step that it had begun.
    record = await context.records.change(record, () => ({ underway: undefined }), options)
  }
  if (record.updates === undefined) return record
  const undone = kind === 'revert' || kind === 'rollback' ? record.ending?.occurrence : undefined
  return await changeUpdates(
    context.records,
    record,
    (now) => ({
      ...outcomesAfterCommand(now, undone),
      // The images may be others afterwards. An update knows whether they are.
      check: kind === 'update' ? now.check : now.check && { at: now.check.at },
    }),
    options,
  )
}

function checkAfter(check: ImagesCheck, change: GuardedChange): ImagesCheck {
  const { candidate, outcome } = change
  if (candidate.kind !== 'images' || outcome === 'not-started') return check
  const { newer = [], failed = [] } = check
  const tried = Object.keys(candidate.details ?? {})
  if (outcome !== 'updated') return { ...check, failed: [...new Set([...failed, ...tried])] }
  return { ...check, newer: newer.filter((service) => !tried.includes(service)) }
}
