/** Expires old backups, frees their space, and looks for damage. */
import { renderMoment } from '../../core/moment.ts'
import { nightlyPart } from '../../core/schedule.ts'
import { selectExpired } from '../../core/retention.ts'
import type { BackupInfo, CheckResult } from '../../types.ts'
import { IMAGE_KEY_PREFIX, NETWORK_KEY, VOLUME_KEY_PREFIX } from '../constants.ts'
import { hasDisk, parseManifest, type Subject } from '../manifest.ts'
import { listSubjects } from '../subjects.ts'
import { imageKeyOf } from './images.ts'
import { failureOf, type Run } from './run.ts'
import { saveAll } from './save.ts'

/** Does the nightly maintenance, and records its outcome. */
export async function maintain(run: Run): Promise<void> {
  const { context, target, worker } = run
  const { store, clock } = context
  const maintenanceFailure = await (async () => {
    await check(run, nightlyPart(clock.unixMs()))
    const { damage, maintenanceFailure: last } = await store.item(target, NETWORK_KEY, run)
    // An old backup may be the last good one.
    if (damage) return
    if ((await expire(run)) === 0 && last === undefined) return
    run.onProgress('freeing the space of expired backups')
    await worker.ask('prune', {})
  })().then(
    () => undefined,
    (error: unknown) => failureOf(context, error),
  )
  run.signal.throwIfAborted()
  const maintainedAt = Math.floor(clock.unixMs())
  await store.changeItem(target, NETWORK_KEY, { maintainedAt, maintenanceFailure }, run)
}

/** Checks a part of the repository, and records damage. Only a check of all of it clears that. */
export async function check(
  run: Run,
  parts: ReturnType<typeof nightlyPart> = { part: 0, parts: 1 },
): Promise<CheckResult> {
  const { context, target, worker } = run
  run.onProgress('checking the repository')
  const result = await worker.ask('check', parts)
  const damage = result.damaged[0]
  if (damage !== undefined) context.logger.log('error', 'the backups are damaged', { damage })
  if (damage !== undefined || parts.parts === 1)
    await context.store.changeItem(target, NETWORK_KEY, { damage }, run)
  return result
}

/** Drops damaged data, sends what the disks still have of it, and removes broken backups. */
export async function repair(run: Run, packs: readonly string[]): Promise<void> {
  const { worker } = run
  run.onProgress('repairing the repository')
  await worker.ask('repair', { packs })
  await saveAll(run, () => true)
  const { backups } = await worker.ask('list', {})
  const { damagedBackups } = await worker.ask('check', nightlyPart(run.context.clock.unixMs()))
  // restic frees no space while a backup lacks data.
  for (const id of damagedBackups) {
    const { name = 'unknown content', time } = backups.find((one) => one.id === id) ?? {}
    await worker.ask('remove', { id })
    run.onProgress(
      `removed the incomplete backup of ${name}${time ? ` from ${renderMoment(time)}` : ''}`,
    )
  }
  // An image is saved only while the repository has no backup of it.
  if (backups.some((one) => isImage(one) && damagedBackups.includes(one.id)))
    await saveAll(run, () => true)
  await check(run)
}

const isImage = ({ name }: BackupInfo): boolean => name.startsWith(IMAGE_KEY_PREFIX)

/** Removes the backups that retention does not keep, and the images that none needs any more. */
async function expire(run: Run): Promise<number> {
  const { context, target, worker } = run
  const items = await context.store.items(target, run)
  const keep = items.flatMap(({ saved, tested }) => [saved?.id ?? [], tested?.id ?? []].flat())
  keep.push(...((await context.store.target(run)).keptIds ?? []))
  const { backups, damaged } = await worker.ask('list', {})
  const others = backups.filter((one) => !isImage(one))
  const expired = selectExpired(others, { ...target.keep, keep })
  for (const { id } of expired) await worker.ask('remove', { id })
  // A backup that cannot be read may need any image.
  if (damaged.length > 0) return expired.length
  const used = imagesOf(await listSubjects(context, run))
  let unused = backups.filter(
    (one) => isImage(one) && !used.some((key) => one.name.startsWith(key)),
  )
  for (const backup of others.filter((one) => !expired.includes(one))) {
    if (unused.length === 0) break
    const needed = await imagesOfBackup(run, backup)
    unused = unused.filter(({ name }) => !needed.some((key) => name.startsWith(key)))
  }
  for (const { id } of unused) await worker.ask('remove', { id })
  return expired.length + unused.length
}

function imagesOf(subjects: readonly Subject[]): string[] {
  return subjects.flatMap((one) => (one.kind === 'volume' ? [] : imageKeyOf(one.vm.imageDigest)))
}

async function imagesOfBackup(
  { context, worker }: Run,
  { id, name }: BackupInfo,
): Promise<readonly string[]> {
  if (name.startsWith(VOLUME_KEY_PREFIX)) return []
  const known = context.imagesOfBackups.get(id)
  if (known) return known
  const { manifest } = await worker.ask('describe', { id })
  const images = imagesOf(
    name === NETWORK_KEY
      ? parseManifest('network', manifest).subjects.filter((one) => !hasDisk(one))
      : [parseManifest('subject', manifest)],
  )
  context.imagesOfBackups.set(id, images)
  return images
}
