/** Handles the commands that do now what the schedule does at night. */
import { codeOf, ConflictError, UsageError } from '@mycelium/component'
import type { Input, Result } from '../commands.ts'
import { NETWORK_KEY } from '../constants.ts'
import type { Context, Job } from '../context.ts'
import { readOverview } from '../describe.ts'
import { hasDisk, keyOf } from '../manifest.ts'
import { backupsNamed } from '../restore.ts'
import {
  check,
  checkDeletable,
  deleteBackups,
  maintain,
  planExpiry,
  recordUsage,
  repair,
} from '../run/maintain.ts'
import { testAll } from '../run/restore-test.ts'
import { recordUnopened, type Run, withRepository, withRunLock } from '../run/run.ts'
import { saveAll } from '../run/save.ts'
import { chooseSubject, listSubjects } from '../subjects.ts'

export async function runNow(
  context: Context,
  { names }: Input<'backup.run'>,
  job: Job,
): Promise<Result<'backup.run'>> {
  const isChosen = await choose(context, names, job)
  const save = async (run: Run): Promise<void> => {
    await saveAll(run, isChosen)
    if ((await context.store.item(run.target, NETWORK_KEY, run)).maintenanceFailure)
      await maintain(run)
    // The backups have reported a target that fails.
    await recordUsage(run).catch(() => run.signal.throwIfAborted())
  }
  await inRun(context, job, save).catch(async (error: unknown) => {
    if (codeOf(error).startsWith('ERR_BACKUP_'))
      await recordUnopened(context, await context.store.target(job), error, job)
    throw error
  })
  return await readOverview(context, job)
}

export async function testNow(
  context: Context,
  { names }: Input<'backup.test'>,
  job: Job,
): Promise<Result<'backup.test'>> {
  const isChosen = await choose(context, names, job)
  await inRun(context, job, async (run) => {
    await testAll(
      run,
      (await context.store.items(run.target, run)).filter(({ key }) => isChosen(key)),
    )
  })
  return await readOverview(context, job)
}

export async function checkNow(
  context: Context,
  input: Input<'backup.check'>,
  job: Job,
): Promise<Result<'backup.check'>> {
  await inRun(context, job, async (run) => {
    const { damaged, damagedPacks } = await check(run)
    if (input.repair && damaged.length > 0) await repair(run, damagedPacks)
  })
  return await readOverview(context, job)
}

export async function removeBackups(
  context: Context,
  { name, id = '' }: Input<'backup.remove'>,
  job: Job,
): Promise<Result<'backup.remove'>> {
  return await inRun(context, job, async (run) => {
    const { worker } = run
    const all = backupsNamed((await worker.ask('list', {})).backups, name)
    const named = all.filter((one) => one.id.startsWith(id))
    if (named.length === 0) throw new UsageError(`${name} has no backup with the id ${id}`)
    const exists = (await listSubjects(context, run)).some((one) => keyOf(one) === all[0]?.name)
    const { saved } = await context.store.item(run.target, all[0]?.name ?? '', run)
    if (exists && (id === '' || named.some((one) => one.id === saved?.id)))
      throw new ConflictError(`${name} still exists, so its newest backup stays`, {
        remedy: 'name another with --id',
      })
    await checkDeletable(run)
    await deleteBackups(run, named)
    return { count: named.length }
  })
}

export async function pruneNow(
  context: Context,
  { isPlan, ids }: Input<'backup.prune'>,
  job: Job,
): Promise<Result<'backup.prune'>> {
  return await inRun(context, job, async (run) => {
    const { damage } = await context.store.item(run.target, NETWORK_KEY, run)
    if (damage)
      throw new ConflictError('the backups are damaged, so an old one may be the last good one', {
        remedy: 'mycelium backup check --repair',
      })
    const plan = await planExpiry(run)
    if (!isPlan) {
      await checkDeletable(run)
      if (ids && plan.expired.some(({ id }) => !ids.includes(id)))
        throw new ConflictError('more backups have expired meanwhile', {
          remedy: 'repeat this command',
        })
      await deleteBackups(run, plan.expired)
    }
    const usage = await recordUsage(run)
    return { ...plan, ...(usage && { usage }) }
  })
}

function inRun<Answer>(
  context: Context,
  job: Job,
  work: (run: Run) => Promise<Answer>,
): Promise<Answer> {
  return withRunLock(context, job, (target, held) => {
    if (target.recovery?.pending.length)
      throw new ConflictError('a recovery is under way: see mycelium backup')
    return withRepository(context, target, held, work)
  })
}

/** Returns the test for the keys of these names. No name means all. */
async function choose(
  context: Context,
  names: readonly string[],
  job: Job,
): Promise<(key: string) => boolean> {
  if (names.length === 0) return () => true
  const all = await listSubjects(context, job)
  const keys = names.map((name) => {
    const subject = chooseSubject(all, name)
    if (hasDisk(subject)) return keyOf(subject)
    throw new UsageError(`${name} has no disk, and a backup does not include memory`)
  })
  return (key) => keys.includes(key)
}
