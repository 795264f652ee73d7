/** Expires old backups, frees their space, and looks for damage. */
import { DAY_MS } from '../../core/schedule.ts'
import { selectExpired } from '../../core/retention.ts'
import type { BackupInfo } from '../../types.ts'
import { IMAGE_KEY_PREFIX, NETWORK_KEY, VOLUME_KEY_PREFIX } from '../constants.ts'
import { hasDisk, parseManifest, type Subject } from '../manifest.ts'
import { listSubjects } from '../subjects.ts'
import { imageKeyOf } from './images.ts'
import { failureOf, type Run } from './run.ts'

/** Each night reads one of this many parts of the repository. */
const CHECK_PARTS = 30
/** The most lines about damage, and the most damaged packs, that the record keeps. */
const DAMAGE_MAX = { lines: 5, packs: 200 } as const

/** Does the nightly maintenance, and records its outcome. */
export async function maintain(run: Run): Promise<void> {
  const { context, target, worker } = run
  const { store, clock } = context
  const maintenanceFailure = await (async () => {
    await check(run, {
      part: Math.floor(clock.unixMs() / DAY_MS) % CHECK_PARTS,
      parts: CHECK_PARTS,
    })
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
export async function check(run: Run, parts = { part: 0, parts: 1 }): Promise<readonly string[]> {
  const { context, target, worker } = run
  run.onProgress('checking the repository')
  const { damaged, damagedPacks } = await worker.ask('check', parts)
  if (damaged.length === 0 && parts.parts > 1) return []
  const found = {
    lines: damaged.slice(0, DAMAGE_MAX.lines),
    packs: damagedPacks.slice(0, DAMAGE_MAX.packs),
  }
  if (damaged.length > 0)
    context.logger.log('error', 'the backups are damaged', { first: damaged[0] })
  await context.store.changeItem(
    target,
    NETWORK_KEY,
    { damage: damaged.length > 0 ? found : undefined },
    run,
  )
  return damagedPacks
}

/** Removes the backups that retention does not keep, and the images that none needs any more. */
export async function expire(run: Run): Promise<number> {
  const { context, target, worker } = run
  const items = await context.store.items(target, run)
  const keep = items.flatMap(({ saved, tested }) => [saved?.id ?? [], tested?.id ?? []].flat())
  const { backups, damaged } = await worker.ask('list', {})
  const isImage = ({ name }: BackupInfo): boolean => name.startsWith(IMAGE_KEY_PREFIX)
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
