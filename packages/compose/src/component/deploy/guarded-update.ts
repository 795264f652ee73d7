/**
 * Stores and ends a guarded change: an unattended update, which `../updates/` runs as a series of
 * the changes of this directory. It gets exactly one event, whichever node tells the history.
 */
import type { AbortOptions } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import { endAs, type GuardedChange } from '../../core/updates/guarded-change.ts'
import { eventTypeOf, outcomesAfter, withRejected } from '../../core/updates/outcomes.ts'
import { windowOf } from '../../core/updates/schedule.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../guest/engine-access.ts'
import type { JournalEntry, ProjectRecord } from '../store.ts'
import { type ImagesCheck, storedSystem } from '../schemas/updates.ts'
import { changeUpdates } from '../update-store.ts'

/** How long a rollback waits to learn which images it leaves. */
const ASK_MS_MAX = 30_000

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
  kind: JournalEntry['kind'],
  options: AbortOptions,
): Promise<ProjectRecord> {
  let record = before
  const { guarded } = before
  const isUndoing = kind === 'revert' || kind === 'rollback'
  if (guarded) {
    // No command returns to a former system, and the new one may be unable to boot.
    const { candidate, step, baseline } = guarded
    const isInDoubt = step === 'return' || (isUndoing && (step === 'apply' || step === 'judge'))
    if (candidate.kind === 'system' && isInDoubt)
      await context.vmSystems.bootWith(record.name, storedSystem.parse(baseline?.former), options)
    const ended = guarded.outcome ? guarded : endAs(guarded, 'replaced')
    await saveGuarded(context, record, ended, options)
    await reportGuarded(context, record, ended, options)
    // The event above also covers the step that it had begun.
    record = await context.records.change(record, () => ({ underway: undefined }), options)
  }
  const left = isUndoing ? await imagesThatMayReturn(context, record, options) : []
  if (record.updates === undefined && left.length === 0) return record
  return await changeUpdates(
    context.records,
    record,
    (now) => ({
      last: now.last && { ...now.last, fix: undefined },
      rejected: left.length > 0 ? withRejected(now.rejected, left) : now.rejected,
      // The images may be others afterwards. An update knows whether they are.
      check: kind === 'update' ? now.check : now.check && { at: now.check.at },
    }),
    options,
  )
}

/** Returns the ids of the images that a person rolls back, so that no window brings them back. */
async function imagesThatMayReturn(
  context: Context,
  record: ProjectRecord,
  { signal = new AbortController().signal }: AbortOptions,
): Promise<readonly string[]> {
  const { last, schedule: own } = record.updates ?? {}
  const isOfLast = last !== undefined && last.id === record.ending?.occurrence
  const known = isOfLast && last.kind !== 'system' ? last.keys : []
  if (!windowOf('images', { own, network: context.updates.cached.schedule })) return known
  const ask = (signal: AbortSignal) =>
    withEngine(context, record, (engine) => engine.usedImageIds({ signal }))
  // A rollback must also work if the engine does not.
  return [...known, ...(await within(ASK_MS_MAX, signal, ask).catch(() => []))]
}

function checkAfter(check: ImagesCheck, change: GuardedChange): ImagesCheck {
  const { candidate, outcome } = change
  if (candidate.kind !== 'images' || outcome === 'not-started') return check
  const { newer = [], failed = [] } = check
  const tried = Object.keys(candidate.details ?? {})
  if (outcome !== 'updated') return { ...check, failed: [...new Set([...failed, ...tried])] }
  return { ...check, newer: newer.filter((service) => !tried.includes(service)) }
}
