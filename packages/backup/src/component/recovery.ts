/** The daemon's part of `recover`: it drops what was on the lost machines, and restores it. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf, ConflictError, readStateFile } from '@mycelium/component'
import { PROJECTS_PREFIX } from '@mycelium/compose/component'
import { isRevoked } from '@mycelium/identity'
import { signalOnly } from '@mycelium/interface/arguments'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { PROCESSES_PREFIX } from '@mycelium/processes/component'
import { VOLUMES_PREFIX } from '@mycelium/storage/component'
import { ADDRESSES_PREFIX } from '@mycelium/vms'
import { NETWORK_KEY, RECOVERY_FILE } from './constants.ts'
import type { Context, Job } from './context.ts'
import { complete, create } from './create.ts'
import { newTarget } from './handlers/target.ts'
import { decodeHandover } from './handover.ts'
import { closeFormerRepositories } from './identities.ts'
import { keyOf, nameOf, parseManifest, type Subject } from './manifest.ts'
import { isInterruption, restoreBackup } from './restore.ts'
import { restoreImages } from './run/images.ts'
import { failureOf, type Run, withRepository, withRunLock } from './run/run.ts'
import type { Pending, Target } from './store.ts'
import { chooseSubject, listSubjects } from './subjects.ts'

/** The pause after an attempt that cannot be resumed, as a multiple of the time that it took. */
const RETRY_FACTOR = 10

/** The longest wait for a project to start. One with an unfinished deploy never does. */
const STARTING_MS_MAX = 300_000

/** These records name copies on the lost machines, and would pass for data that exists. */
export const DROPPED_PREFIXES: readonly string[] = [
  PROJECTS_PREFIX,
  VMS_PREFIX,
  ADDRESSES_PREFIX,
  VOLUMES_PREFIX,
  PROCESSES_PREFIX,
]

/** Takes up the file that `recover` has left, if there is one. Every step can be repeated. */
export async function beginRecovery(context: Context, job: Job): Promise<void> {
  const { folder, store, primary, call, clock, logger, membership } = context
  const path = join(folder, RECOVERY_FILE)
  const bytes = await readStateFile(path)
  if (bytes === undefined) return
  const {
    access: opened,
    members,
    policies = {},
    ...recovery
  } = decodeHandover(bytes, context.seed)
  const mutations = DROPPED_PREFIXES.map(
    (prefix) => ({ type: 'delete', range: { prefix } }) as const,
  )
  await primary.state.transact({ compare: [], success: mutations }, signalOnly(job))
  // A machine that has survived must not join in, since it would delete what is no longer listed.
  const { node: self, network } = membership.status()
  for (const node of new Set([...members, ...(network?.authorities ?? [])])) {
    if (node !== self && !isRevoked(membership, node))
      await call('revoke', { node, reason: 'removed' }, job)
  }
  const paused = (now?: Target): Target => ({
    ...newTarget(context, opened, now),
    isPaused: true,
    recovery,
    lostPolicies: policies,
  })
  const before = await store.findTarget(job)
  const { activity } = before ? await store.item(before, NETWORK_KEY, job) : {}
  const target = await store.replaceTarget(paused, job)
  // The machine that made the backups is lost, so the next run removes the locks that it has left.
  const ended = activity && { ...activity, time: Math.floor(clock.unixMs()), line: 'recovering' }
  if (ended)
    await store.changeItem(target, NETWORK_KEY, { activity: { ...ended, node: self } }, job)
  await closeFormerRepositories(context, job)
  await rm(path)
  logger.log('warn', 'recovery from backups has begun', { count: recovery.pending.length })
}

/** Tries once to restore each chosen thing that is still missing, and records why it cannot. */
export async function continueRecovery(
  context: Context,
  isChosen: (one: Pending) => boolean,
  job: Job,
): Promise<void> {
  await withRunLock(context, job, (target, held) =>
    withRepository(context, target, held, async (run) => {
      for (const one of (target.recovery?.pending ?? []).filter(isChosen)) await attempt(run, one)
    }),
  )
}

async function attempt(run: Run, one: Pending): Promise<void> {
  const { context } = run
  const { logger, clock } = context
  const startedAt = clock.now()
  const isPresent = async (): Promise<boolean> =>
    (await listSubjects(context, run)).some((other) => keyOf(other) === one.key)
  const wasPresent = await isPresent()
  let rest: Pending | undefined
  try {
    // A project that only has to start is left alone, since its owner may have changed it.
    const [problem] = one.restoredAt === undefined ? await recover(run, one) : []
    const { restoredAt = Math.floor(clock.unixMs()) } = one
    const begun = { ...one, isBegun: true, problem, retryAt: undefined }
    if (problem !== undefined) rest = begun
    else if (clock.unixMs() < restoredAt + STARTING_MS_MAX && (await isStarting(run, one)))
      rest = { ...begun, restoredAt }
  } catch (error) {
    run.signal.throwIfAborted()
    // An attempt that has lost an hour of downloads must not be repeated at once.
    const lostMs = isInterruption(error) || run.worker.hasEnded ? 0 : clock.now() - startedAt
    const retryAt = Math.floor(clock.unixMs() + RETRY_FACTOR * lostMs)
    const { message } = failureOf(context, error)
    const hint = codeOf(error) === 'ERR_BACKUP_DAMAGED' ? '; an older backup may be intact' : ''
    // What this attempt has created must not pass for something new in the next one.
    const isBegun = one.isBegun === true || (!wasPresent && (await isPresent()))
    rest = { ...one, isBegun, problem: message + hint, retryAt }
  }
  await record(run, one.key, rest)
  if (rest === undefined) logger.log('info', 'recovered', { name: one.key })
  else if (rest.problem !== undefined && rest.problem !== one.problem)
    logger.log('warn', 'not recovered yet', { name: one.key, why: rest.problem })
}

/** Returns true for a project whose services and ports are not ready yet, and have not failed. */
async function isStarting({ context, signal }: Run, { key }: Pending): Promise<boolean> {
  const reports = (await context.workload?.survey?.({ signal })) ?? []
  return reports.some(
    (one) => one.kind === 'project' && one.name === key && one.state === 'starting',
  )
}

/** Replaces a pending entry, or removes it. The recovery is complete without entries. */
async function record(run: Run, key: string, entry: Pending | undefined): Promise<void> {
  await run.context.store.changeTarget(({ recovery }) => {
    const rest = (recovery?.pending ?? []).flatMap((one) => (one.key === key ? (entry ?? []) : one))
    return { recovery: recovery && { ...recovery, pending: rest } }
  }, run)
}

/** Restores one thing, and returns what is still wrong with it. */
async function recover(run: Run, one: Pending): Promise<string[]> {
  const { context } = run
  const { key, id } = one
  const subject = await subjectOf(run, one)
  const name = nameOf(subject)
  const present = (await listSubjects(context, run)).find((other) => keyOf(other) === key)
  if (present && !one.isBegun) {
    // Kubernetes creates the VM of an object that has none. That one is blank.
    if (ownerOf(present) === undefined || ownerOf(present) !== ownerOf(subject))
      throw new ConflictError('something new has its name, and a recovery overwrites nothing')
    await context.vmDisks.erase(name, run)
  }
  if (!present || !one.isBegun) {
    await record(run, key, { ...one, isBegun: true })
    if (id !== undefined) await restoreBackup(run, { id, name: key }, { ...run, isForeign: false })
    else if (subject.kind !== 'volume') {
      await restoreImages(run, subject.vm, { ...run, isVerified: false })
      await create(context, { subject, name, role: 'original', content: undefined }, run)
    }
  }
  return await complete(context, name, subject, run)
}

async function subjectOf({ target, worker }: Run, { key, id }: Pending): Promise<Subject> {
  const { manifest } = await worker.ask('describe', { id: id ?? target.recovery!.networkId })
  if (id !== undefined) return parseManifest('subject', manifest)
  return chooseSubject(parseManifest('network', manifest).subjects, key)
}

const ownerOf = (one: Subject): string | undefined =>
  one.kind === 'vm' ? one.vm.settings.belongsTo : undefined
