/** Expires old backups, frees their space, and looks for damage. */
import { ConflictError } from '@mycelium/component'
import { renderMoment } from '../../core/moment.ts'
import { intervalsOf, nightlyPart } from '../schedule.ts'
import { selectExpired } from '../../core/retention.ts'
import type { BackupInfo, CheckResult } from '../../types.ts'
import { isAcrossBridge, readUsage } from '../bridge-target.ts'
import type { StoreUsage } from '../commands.ts'
import { IMAGE_KEY_PREFIX, NETWORK_KEY, VOLUME_KEY_PREFIX } from '../constants.ts'
import { hasDisk, parseManifest, type Subject } from '../manifest.ts'
import { listSubjects } from '../subjects.ts'
import { imageKeyOf, imagesIn } from './images.ts'
import { failureOf, type Run } from './run.ts'
import { saveAll } from './save.ts'

const PRUNE_ROUNDS_MAX = 8

/** Does the nightly maintenance, and records its outcome. */
export async function maintain(run: Run): Promise<void> {
  const { context, target } = run
  const { store, clock } = context
  const maintenanceFailure = await (async () => {
    await check(run, partOf(run))
    const { damage, maintenanceFailure: last } = await store.item(target, NETWORK_KEY, run)
    // An old backup may be the last good one.
    if (damage) return
    // Backups that a stolen machine has added could make the good ones expire, so a person prunes.
    if (isAcrossBridge(target.url)) return void (await recordUsage(run))
    const { expired } = await planExpiry(run)
    if (expired.length > 0 || last !== undefined) await deleteBackups(run, expired)
  })().then(
    () => undefined,
    (error: unknown) => failureOf(context, error),
  )
  run.signal.throwIfAborted()
  const maintainedAt = Math.floor(clock.unixMs())
  await store.changeItem(target, NETWORK_KEY, { maintainedAt, maintenanceFailure }, run)
}

const partOf = ({ context, target }: Run): ReturnType<typeof nightlyPart> =>
  nightlyPart(context.clock.unixMs(), intervalsOf(target).checkDays)

/** Records how full a store across a bridge is, and returns that. */
export async function recordUsage(run: Run): Promise<StoreUsage | undefined> {
  const { context, target } = run
  const usage = await readUsage(context, target.url, run)
  if (usage) await context.store.changeItem(target, NETWORK_KEY, { usage }, run)
  return usage
}

/** Rejects with `ERR_NODE_CONFLICT` if the target is append-only at present. */
export async function checkDeletable(run: Run): Promise<void> {
  const usage = await recordUsage(run)
  if (usage === undefined || usage.deletableUntil !== undefined) return
  throw new ConflictError(`${run.target.url} is append-only`, {
    remedy: 'ask its host to run ' + '"bridge allow-deletion NAME", and then repeat this command',
  })
}

/** Removes backups, and frees the space that only they have needed. */
export async function deleteBackups(run: Run, backups: readonly BackupInfo[]): Promise<void> {
  const { worker } = run
  for (const { id } of backups) await worker.ask('remove', { id })
  run.onProgress('freeing the space of deleted backups')
  let usage = await recordUsage(run)
  if (usage === undefined) return await worker.ask('prune', {})
  // A prune copies what it keeps of a pack, so in a full store each round makes room for the next.
  for (let round = 0; round < PRUNE_ROUNDS_MAX && usage; round++) {
    const { sizeBytes, usedBytes }: StoreUsage = usage
    // The other half of the room is for the new index.
    const repackBytesMax = Math.floor(Math.max(0, sizeBytes - usedBytes) / 2)
    await worker.ask('prune', { repackBytesMax })
    usage = await recordUsage(run)
    if (repackBytesMax >= usedBytes || usage?.usedBytes === usedBytes) return
  }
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
  await checkDeletable(run)
  run.onProgress('repairing the repository')
  await worker.ask('repair', { packs })
  await saveAll(run, () => true)
  const { backups } = await worker.ask('list', {})
  const { damagedBackups } = await worker.ask('check', partOf(run))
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

/** Finds the backups that retention does not keep, and the images that none needs any more. */
export async function planExpiry(run: Run): Promise<Record<'expired' | 'kept', BackupInfo[]>> {
  const { context, target, worker } = run
  const items = await context.store.items(target, run)
  const keep = items.flatMap(({ saved, tested }) => [saved?.id ?? [], tested?.id ?? []].flat())
  keep.push(...((await context.store.target(run)).keptIds ?? []))
  const { backups, damaged } = await worker.ask('list', {})
  const others = backups.filter((one) => !isImage(one))
  const expired = selectExpired(others, { ...target.keep, keep })
  const kept = others.filter((one) => !expired.includes(one))
  // A backup that cannot be read may need any image.
  if (damaged.length > 0) return { expired, kept }
  const used = imagesOf(await listSubjects(context, run))
  let unused = backups.filter(
    (one) => isImage(one) && !used.some((key) => one.name.startsWith(key)),
  )
  for (const backup of kept) {
    if (unused.length === 0) break
    const needed = await imagesOfBackup(run, backup)
    unused = unused.filter(({ name }) => !needed.some((key) => name.startsWith(key)))
  }
  return { expired: [...expired, ...unused], kept }
}

function imagesOf(subjects: readonly Subject[]): string[] {
  return subjects.flatMap((one) =>
    one.kind === 'volume' ? [] : imagesIn(one.vm).map(({ digest }) => imageKeyOf(digest)),
  )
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
