/** Handles `snapshot`, `clone` and `rollback`, for projects, VMs and volumes alike. */
import { UsageError } from '@mycelium/component'
import { renderDuration } from '@mycelium/component/cli'
import type { AbortOptions } from '@mycelium/interface'
import { type SnapshotView } from '@mycelium/storage/component'
import { copyData } from '@mycelium/volume'
import { renderMoment } from '../../core/moment.ts'
import type { Input, Result } from '../commands.ts'
import type { Context, Job } from '../context.ts'
import { create, scratchNotes } from '../create.ts'
import { hasDisk, nameOf, type Subject } from '../manifest.ts'
import { reportProgress } from '../progress.ts'
import { chooseSubject, findSubject, listSubjects, snapshotsOf } from '../subjects.ts'

export async function list(
  context: Context,
  { name }: Input<'snapshot.list'>,
  options: AbortOptions,
): Promise<Result<'snapshot.list'>> {
  const all = await listSubjects(context, options)
  const chosen = name === undefined ? all.filter(hasDisk) : [chooseSubject(all, name)]
  const listing = chosen.map(async (one) => {
    return {
      kind: one.kind,
      name: nameOf(one),
      snapshots: await snapshotsOf(context, one).list(nameOf(one), options),
    }
  })
  return { disks: await Promise.all(listing) }
}

export async function take(
  context: Context,
  input: Input<'snapshot.take'>,
  job: Job,
): Promise<Result<'snapshot.take'>> {
  const subject = await findSubject(context, input.name, job)
  const wish = { name: input.snapshot, reason: 'user' } as const
  const snapshot = await snapshotsOf(context, subject).take(nameOf(subject), wish, job)
  return { snapshot, notes: scratchNotes(subject) }
}

export async function remove(
  context: Context,
  input: Input<'snapshot.remove'>,
  options: AbortOptions,
): Promise<Result<'snapshot.remove'>> {
  const subject = await findSubject(context, input.name, options)
  await snapshotsOf(context, subject).remove(nameOf(subject), input.snapshot, options)
  return {}
}

export async function clone(
  context: Context,
  input: Input<'snapshot.clone'>,
  job: Job,
): Promise<Result<'snapshot.clone'>> {
  const found = await findSubject(context, input.name, job)
  const [snapshots, name] = [snapshotsOf(context, found), nameOf(found)]
  const copy = async ({
    name: label,
    details,
  }: SnapshotView): Promise<Result<'snapshot.clone'>> => {
    await using source = await snapshots.open(name, label, job)
    const subject = found.kind === 'project' ? { ...found, deployment: details } : found
    const { sizeBytes: totalBytes } = source
    const fill = (disk: Parameters<typeof copyData>[1]): Promise<void> => {
      const report = reportProgress(context, job, `copying ${name}`)
      return copyData(source, disk, {
        signal: job.signal,
        onProgress: (doneBytes) => report({ doneBytes, totalBytes }),
      })
    }
    return await create(
      context,
      { subject, name: input.as, role: 'copy', content: { sizeBytes: totalBytes, fill } },
      job,
    )
  }
  if (input.snapshot !== undefined)
    return await copy(chooseSnapshot(name, await snapshots.list(name, job), input.snapshot))
  const temporary = await snapshots.take(name, { reason: 'clone' }, job)
  // A snapshot that stays behind expires.
  return await copy(temporary).finally(() =>
    snapshots.remove(name, temporary.name, { signal: context.stopped }).catch(() => {}),
  )
}

export async function rollBack(
  context: Context,
  input: Input<'snapshot.rollback'>,
  job: Job,
): Promise<Result<'snapshot.rollback'>> {
  const { projectDisks } = context
  const subject = await findSubject(context, input.name, job)
  const [snapshots, name] = [snapshotsOf(context, subject), nameOf(subject)]
  const health = async () =>
    subject.kind === 'project' && {
      isHealthy: (await projectDisks.settle(name, job)).state !== 'degraded',
    }
  if (input.keepData) {
    if (subject.kind !== 'project')
      throw new UsageError(`--keep-data is for projects, and ${name} is none`)
    if (input.snapshot !== undefined)
      throw new UsageError('--keep-data returns to the previous version, and takes no --to')
    const changes = await projectDisks[input.isPlan ? 'previewRevert' : 'revert'](name, job)
    const revertsTo = await projectDisks.revertsTo(name, job)
    return { changes, revertsTo, ...(!input.isPlan && (await health())) }
  }
  const all = await snapshots.list(name, job)
  const to =
    input.snapshot === undefined
      ? defaultTarget(subject, all)
      : chooseSnapshot(name, all, input.snapshot)
  const losses = describeRollback(subject, to, context.clock.unixMs())
  if (input.isPlan)
    return { to, changes: [await alternativeTo(context, subject, to, job), ...losses] }
  const undo = await snapshots.rollBack(name, to.name, job)
  // A project reports its own rollback, also one that another node finishes.
  if (subject.kind !== 'project') {
    const loss = `All that was written since ${renderMoment(to.time)} was dropped.`
    const message = `The disk of ${name} was rolled back to ${to.name}. ${loss}`
    context.history?.record({ type: 'snapshot.rollback', subject: name, message })
  }
  return { to, changes: losses, undo, ...(await health()) }
}

/** Names the way that loses nothing. */
async function alternativeTo(
  { projectDisks }: Context,
  subject: Subject,
  { name: label, reason }: SnapshotView,
  job: Job,
): Promise<string> {
  const name = nameOf(subject)
  const isOfChange = subject.kind === 'project' && (reason === 'deploy' || reason === 'update')
  return isOfChange && (await projectDisks.revertsTo(name, job)) === 'older'
    ? `To undo only the last change, and keep all data: mycelium rollback ${name} --keep-data`
    : `To get at the earlier data, and lose nothing: mycelium clone ${name} NEW --from ${label}`
}

function chooseSnapshot(disk: string, all: readonly SnapshotView[], name: string): SnapshotView {
  const found = all.find((one) => one.name === name)
  if (found) return found
  throw new UsageError(`${disk} has no snapshot ${name}: see mycelium snapshot list ${disk}`)
}

/** Returns a project's snapshot before its last change, or else the newest that a user took. */
function defaultTarget(subject: Subject, all: readonly SnapshotView[]): SnapshotView {
  const reasons = subject.kind === 'project' ? ['deploy', 'update'] : ['user']
  const found = all.findLast(({ reason }) => reasons.includes(reason))
  if (found) return found
  const name = nameOf(subject)
  const lack =
    subject.kind === 'project'
      ? 'from before a deploy or an update of the last week'
      : 'that a user took'
  throw new UsageError(`${name} has no snapshot ${lack}`, {
    remedy:
      'choose one with --to from ' +
      `mycelium snapshot list ${name}, or a backup with mycelium restore ${name}`,
  })
}

function describeRollback(
  subject: Subject,
  { name: label, time }: SnapshotView,
  now: number,
): string[] {
  const name = nameOf(subject)
  const age = renderDuration(now - time)
  const what = {
    project: 'The Compose file, images and data',
    vm: 'The files on the disk',
    volume: 'The data',
  }[subject.kind]
  return [
    `${what} of ${name} will be as in the snapshot ${label}, taken ${age} ago.`,
    `All that was written since ${renderMoment(time)} is undone.`,
    ...(subject.kind !== 'volume' && !subject.vm.isStopped
      ? [`${name} reboots, and its connections are closed.`]
      : []),
    ...scratchNotes(subject),
  ]
}
