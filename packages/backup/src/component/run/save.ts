/** Backs up projects, VMs and volumes, and then the network's own state. */
import { randomBytes } from 'node:crypto'
import { NotReadyError } from '@mycelium/component'
import { type BlockVolume, type KeyRange, keyRangeAfter, type RangePage } from '@mycelium/interface'
import { signalOnly } from '@mycelium/interface/arguments'
import { PROCESS_TABLE_PREFIX } from '@mycelium/processes/component'
import { renderSize } from '@mycelium/storage/component'
import { DAY_MS, nightlyPart, withoutFuture } from '../schedule.ts'
import { bytesAsVolume } from '../../read-only-volume.ts'
import type { ByteRange } from '../../types.ts'
import { NETWORK_KEY, subjectOf } from '../constants.ts'
import type { Context } from '../context.ts'
import { FINDINGS } from '../findings.ts'
import { noteIdentity } from '../identities.ts'
import { hasDisk, idOf, keyOf, type Manifest, nameOf, type Subject } from '../manifest.ts'
import { reportProgress } from '../progress.ts'
import { isExposed } from '../secret.ts'
import type { Item, Target } from '../store.ts'
import { listSubjects, snapshotsOf, withLanPorts } from '../subjects.ts'
import type { WorkerRequests } from '../worker/requests.ts'
import { saveImages } from './images.ts'
import { failureOf, type Run } from './run.ts'

type Saved = NonNullable<Item['saved']>

/** Backs up the chosen subjects and the network's state. It records each failure, and goes on. */
export async function saveAll(run: Run, isChosen: (key: string) => boolean): Promise<void> {
  const { context } = run
  refuseIfExposed(run)
  // The lock of a prune that was killed would keep backups out. A save reports a broken target.
  await run.worker.ask('unlock', {}).catch(() => run.signal.throwIfAborted())
  const subjects = await withLanPorts(context, await listSubjects(context, run), run)
  const disks = subjects.filter(hasDisk)
  const chosen = disks.filter((one) => isChosen(keyOf(one)))
  const items = await context.store.items(run.target, run)
  const saveState = () => recording(run, NETWORK_KEY, () => saveNetwork(run, subjects))
  const isNew = (one: Subject): boolean => !items.some((item) => item.subjectId === idOf(one))
  // A recovery restores what the network's backup lists, and a first backup may take days.
  if (chosen.some(isNew)) await saveState()
  for (const subject of chosen) {
    const saved = await recording(run, keyOf(subject), async () => {
      if (isNew(subject)) await takeOverName(run, subject)
      return await saveSubject(run, subject)
    })
    if (saved) await removeBackupSnapshots(context, subject, saved.snapshot)
  }
  await saveState()
  await context.store.removeItemsExcept([NETWORK_KEY, ...disks.map(keyOf)], run)
}

function refuseIfExposed({ context, target }: Run): void {
  if (!isExposed(context, target)) return
  const { message, fix } = FINDINGS['backup-exposed']()
  throw new NotReadyError(message, { fix })
}

/** Keeps the last backup of what had a subject's name before, and forgets its outcomes. */
async function takeOverName(
  { context, target, worker, signal }: Run,
  subject: Subject,
): Promise<void> {
  const { store, clock } = context
  const key = keyOf(subject)
  const { backups } = await worker.ask('list', {})
  const last = withoutFuture(
    backups.filter(({ name }) => name === key),
    clock.unixMs(),
  ).at(-1)
  if (last) {
    const isStored = (id: string): boolean => backups.some((one) => one.id === id)
    const kept = (now: Target) => ({
      keptIds: [...new Set([...(now.keptIds ?? []).filter(isStored), last.id])],
    })
    await store.changeTarget(kept, { signal })
  }
  const cleared = { saved: undefined, tested: undefined, testFailure: undefined }
  const fields = { ...cleared, subjectId: idOf(subject), since: Math.floor(clock.unixMs()) }
  await store.changeItem(target, key, fields, { signal })
}

/** Removes the snapshots that backups took, except one. What stays is removed the next time. */
export async function removeBackupSnapshots(
  context: Context,
  subject: Subject,
  kept?: string,
): Promise<void> {
  const [snapshots, name, options] = [
    snapshotsOf(context, subject),
    nameOf(subject),
    { signal: context.stopped },
  ]
  try {
    for (const one of await snapshots.list(name, options))
      if (one.reason === 'backup' && one.id !== kept)
        await snapshots.remove(name, one.name, options)
  } catch (error) {
    context.logger.log('info', 'snapshot of a backup not removed', { name, error: String(error) })
  }
}

async function recording(
  run: Run,
  key: string,
  save: () => Promise<Saved>,
): Promise<Saved | undefined> {
  const { context, target } = run
  const { store, logger } = context
  try {
    const saved = await save()
    await store.changeItem(target, key, { saved, saveFailure: undefined }, run)
    run.onProgress(`${subjectOf(key)} is saved, with ${renderSize(saved.sentBytes)} of new data`)
    logger.log('info', 'backup saved', { name: key, sentBytes: saved.sentBytes })
    return saved
  } catch (error) {
    run.signal.throwIfAborted()
    const saveFailure = failureOf(context, error)
    await store.changeItem(target, key, { saveFailure }, run)
    logger.log('error', 'backup failed', { name: key, error: saveFailure.message })
    return undefined
  }
}

async function saveSubject(run: Run, subject: Subject): Promise<Saved> {
  const { context, target } = run
  const [snapshots, name, key] = [snapshotsOf(context, subject), nameOf(subject), keyOf(subject)]
  const { saved: last } = await context.store.item(target, key, run)
  await removeBackupSnapshots(context, subject, last?.snapshot)
  if (subject.kind !== 'volume') await saveImages(run, subject.vm)
  const {
    id: snapshot,
    name: label,
    time,
    details,
  } = await snapshots.take(name, { reason: 'backup' }, run)
  try {
    await using disk = await snapshots.open(name, label, run)
    const ranges =
      last?.snapshot === undefined
        ? undefined
        : await disk.changesSince(last.snapshot, signalOnly(run))
    const manifest = subject.kind === 'project' ? { ...subject, deployment: details } : subject
    const recheck = last && time - last.time > DAY_MS / 2 ? [rangeToCompare(disk, time)] : []
    const changed = last && ranges && { since: last.id, ranges: [...ranges, ...recheck] }
    return { ...(await saveDisk(run, disk, { name: key, manifest, time, changed })), snapshot }
  } catch (error) {
    await removeBackupSnapshots(context, subject, last?.snapshot)
    throw error
  }
}

/** Returns the part of a disk that this night reads anyway, so that no error lasts for ever. */
function rangeToCompare({ sizeBytes }: BlockVolume, time: number): ByteRange {
  const { part, parts } = nightlyPart(time)
  const [offset = 0, end = 0] = [part, part + 1].map((at) => Math.floor((sizeBytes * at) / parts))
  return { offset, length: end - offset }
}

async function saveNetwork(run: Run, subjects: Subject[]): Promise<Saved> {
  const { context } = run
  const { call, membership, clock } = context
  for (const one of subjects)
    if (one.kind !== 'volume' && !hasDisk(one)) await saveImages(run, one.vm)
  const state = Buffer.from((await call('kv.backup', {}, run)).backup, 'base64')
  await noteIdentity(context, { target: run.target, node: membership.node }, run)
  const passphrase = randomBytes(32).toString('base64')
  const { backup } = await call('identity.backup', { passphrase }, run)
  const { values } = await call('config.show', {}, run)
  const { id, name } = membership.status().network!
  const manifest: Manifest<'network'> = {
    ...{ version: 1, kind: 'network', network: { id, name }, stateBytes: state.length, subjects },
    identity: { backup, passphrase },
    config: Object.fromEntries(
      values.filter(({ source }) => source !== 'default').map((one) => [one.key, one.value]),
    ),
    policies: { ...run.target.lostPolicies, ...context.trust.policies?.() },
    excluded: await listExcluded(run),
    members: context.members().map(({ node, name, addresses }) => ({ node, name, addresses })),
  }
  const time = Math.floor(clock.unixMs())
  return await saveDisk(run, bytesAsVolume(state), { name: NETWORK_KEY, manifest, time })
}

/** The records of what runs from files that no backup holds, by the kind of thing. */
const EXCLUDED_PREFIXES = { process: PROCESS_TABLE_PREFIX, component: 'config/components/' }

async function listExcluded({ context, signal }: Run): Promise<string[]> {
  const lists = Object.entries(EXCLUDED_PREFIXES).map(async ([kind, prefix]) => {
    const names: string[] = []
    for (let range: KeyRange | undefined = { prefix }; range;) {
      const { items, more }: RangePage = await context.primary.state.range(range, { signal })
      names.push(...items.map(({ key }) => `${kind} ${key.slice(prefix.length)}`))
      range = more ? keyRangeAfter(range, items.at(-1)!.key) : undefined
    }
    return names
  })
  return (await Promise.all(lists)).flat()
}

async function saveDisk(
  run: Run,
  disk: BlockVolume,
  what: Pick<WorkerRequests['save'][0], 'name' | 'manifest' | 'time' | 'changed'>,
): Promise<Saved> {
  const { context, target, worker } = run
  // A node may be revoked during a run.
  refuseIfExposed(run)
  const onProgress = reportProgress(context, run, `saving ${subjectOf(what.name)}`)
  const input = { ...what, sizeBytes: disk.sizeBytes, bytesPerSecondMax: target.bytesPerSecondMax }
  const { id, time, sentBytes } = await worker.transfer('save', input, { disk, onProgress })
  return { id, time, sentBytes }
}
