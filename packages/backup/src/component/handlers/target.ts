/** Handles the commands that set up, pause and end backups. */
import { randomBytes, randomInt } from 'node:crypto'
import { stat } from 'node:fs/promises'
import { codeOf, ConflictError, UsageError } from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { missingPrograms } from '@mycelium/interface/system'
import { type Access, openAccess, sealAccess } from '../access.ts'
import { addressOf } from '../address.ts'
import { tunnelTo } from '../bridge-target.ts'
import type { Input, Result } from '../commands.ts'
import { NETWORK_KEY } from '../constants.ts'
import type { Context, Job } from '../context.ts'
import { readOverview } from '../describe.ts'
import { FINDINGS } from '../findings.ts'
import { assumeIdentity, closeFormerRepositories } from '../identities.ts'
import { hasDisk, parseManifest } from '../manifest.ts'
import { withRunLock } from '../run/run.ts'
import { removeBackupSnapshots } from '../run/save.ts'
import { isExposed, REPOSITORY, TARGET_SECRET } from '../secret.ts'
import type { Target } from '../store.ts'
import { listSubjects } from '../subjects.ts'
import { chooseTarget } from '../target-directory.ts'
import { RepositoryWorker } from '../worker/client.ts'

const DEFAULTS = { at: '03:00', keep: { days: 7, weeks: 4, months: 6 }, bytesPerSecondMax: 0 }
/** 32 characters that cannot be mistaken for one another. 24 of them hold 120 bits. */
const PASSPHRASE_CHARACTERS = 'abcdefghijkmnpqrstuvwxyz23456789'

export async function setTarget(
  context: Context,
  { url: text, login, passphrase: given, ...wishes }: Input<'backup.to'>,
  job: Job,
): Promise<Result<'backup.to'>> {
  const { store } = context
  const address = addressOf(text)
  const { url } = address
  if (address.kind === 'bridge' && login) throw new UsageError('a bridge needs no login')
  if (wishes.timeZone !== undefined) checkTimeZone(wishes.timeZone)
  const before = await store.findTarget(job)
  const known = before?.url === url ? openAccess(context, before) : undefined
  const passphrase = given ?? known?.passphrase ?? newPassphrase()
  const isGenerated = given === undefined && known === undefined
  const opened = { url, passphrase, login: login ?? known?.login }
  const lacks = programWarnings(url)
  for (const lack of lacks) job.onProgress(`warning: ${lack}`)
  job.onProgress(`opening ${url}`)
  await chooseTarget(context, url, job)
  await tunnelTo(context, url, { signal: job.signal, accept: true })
  // An empty directory at the known URL is more likely a missing mount than a wish to start anew.
  const isNew = await openOrCreate(context, opened, {
    ...job,
    isGenerated,
    isCurrent: known !== undefined,
    mayCreate: !known || (!!given && address.kind !== 'folder'),
  })
  await assumeIdentity(context, before, job)
  await store.replaceTarget((now) => {
    const fresh = newTarget(context, opened, now)
    const kept = now?.url === url && !isNew ? now : fresh
    const {
      at = kept.at,
      timeZone = kept.timeZone,
      bytesPerSecondMax = kept.bytesPerSecondMax,
      testDays = kept.testDays,
      checkDays = kept.checkDays,
    } = wishes
    const {
      days = kept.keep.days,
      weeks = kept.keep.weeks,
      months = kept.keep.months,
    } = wishes.keep ?? {}
    const isOldPassphrase =
      now &&
      TARGET_SECRET.isHeld(context, now) &&
      openAccess(context, now).passphrase === passphrase
    const replaced = isNew && !isOldPassphrase ? [REPOSITORY] : []
    return {
      ...sealAccess(context, kept, opened, { previous: now, replaced }),
      ...(isNew && { areIdentitiesNoted: true }),
      node: fresh.node,
      at,
      timeZone,
      ...{ bytesPerSecondMax, testDays, checkDays },
      keep: { days, weeks, months },
    }
  }, job)
  await closeFormerRepositories(context, job)
  const notes = [...(await warningsOf(context, address, opened)), ...lacks]
  const target = await store.findTarget(job)
  if (target && isExposed(context, target)) {
    const { message, fix } = FINDINGS['backup-exposed']()
    notes.push(toDo(message, fix))
  }
  return { overview: await readOverview(context, job), notes, ...(isGenerated && { passphrase }) }
}

/** Returns the record for another repository, with the schedule of the one before. */
export function newTarget(context: Context, opened: Access, before: Target | undefined): Target {
  const { clock, membership } = context
  const { at, keep, bytesPerSecondMax } = before ?? DEFAULTS
  const timeZone = before?.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone ?? 'UTC'
  const revision = randomBytes(8).toString('hex')
  const target: Target = {
    ...{ version: 1, url: opened.url, revision, at, timeZone, keep, bytesPerSecondMax },
    ...{ since: Math.floor(clock.unixMs()), node: membership.node, isPaused: false },
    ...{ testDays: before?.testDays, checkDays: before?.checkDays, keptIds: before?.keptIds },
    lostPolicies: before?.lostPolicies,
    keys: {},
  }
  return sealAccess(context, target, opened, { previous: before })
}

export async function pause(
  context: Context,
  { isPaused }: Input<'backup.pause'>,
  options: AbortOptions,
): Promise<Result<'backup.pause'>> {
  await context.store.changeTarget(
    () => (isPaused ? { isPaused } : { isPaused, recovery: undefined }),
    options,
  )
  return await readOverview(context, options)
}

export async function turnOff(context: Context, job: Job): Promise<Result<'backup.off'>> {
  const { store } = context
  await assumeIdentity(context, await store.changeTarget(() => ({ isPaused: true }), job), job)
  await withRunLock(context, job, async (_, held) => {
    for (const subject of (await listSubjects(context, held)).filter(hasDisk))
      await removeBackupSnapshots(context, subject)
    await store.removeItemsExcept([], held)
    await store.replaceTarget(() => undefined, held)
    await closeFormerRepositories(context, held)
  })
  return {}
}

/** Returns true if it has created the repository. */
async function openOrCreate(
  context: Context,
  opened: Access,
  {
    signal,
    isGenerated,
    isCurrent,
    mayCreate,
  }: Job & Readonly<Record<'isGenerated' | 'isCurrent' | 'mayCreate', boolean>>,
): Promise<boolean> {
  try {
    await using worker = await RepositoryWorker.open(context, opened, signal)
    await checkReuse(context, worker, { url: opened.url, isCurrent })
    return false
  } catch (error) {
    if (codeOf(error) === 'ERR_BACKUP_PASSPHRASE' && isGenerated)
      throw new UsageError(`${opened.url} has backups already`, {
        remedy: 'give their passphrase with --passphrase-file, or an empty directory',
      })
    if (codeOf(error) !== 'ERR_BACKUP_NOT_FOUND') throw error
    if (!mayCreate)
      throw new UsageError(`the repository at ${opened.url} is gone`, {
        cause: error,
        remedy:
          'for a directory, check that its disk is ' +
          'mounted. To begin a new repository there, first run mycelium backup off',
      })
  }
  await (
    await RepositoryWorker.open(context, { ...opened, create: true }, signal)
  )[Symbol.asyncDispose]()
  return true
}

/**
 * Refuses the repository of another network, since each would expire the other's backups. It also
 * refuses a former repository of this one whose key a compromised node may have had.
 */
async function checkReuse(
  { network, membership }: Context,
  worker: RepositoryWorker,
  { url, isCurrent }: { readonly url: string; readonly isCurrent: boolean },
): Promise<void> {
  const last = (await worker.ask('list', {})).backups.findLast(({ name }) => name === NETWORK_KEY)
  if (last === undefined) return
  const { manifest } = await worker.ask('describe', last)
  const { network: owner, members } = parseManifest('network', manifest)
  const isCompromised = ({ node }: { readonly node: string }): boolean =>
    membership.state?.isNodeCompromised?.(publicKeyOf(node)) === true
  const refusal = (why: string): Error =>
    new ConflictError(why, {
      remedy:
        'choose another directory. ' + 'To restore from this one: mycelium restore NAME --from URL',
    })
  if (owner.id !== network)
    throw refusal(`${url} has the backups of another network, ${owner.name}`)
  // The record of the current target says exactly who knows its key.
  if (!isCurrent && members.some(isCompromised))
    throw refusal(`a compromised node may have the key of ${url}`)
}

/** Backups are made without these programs, so their lack is only a warning. */
function programWarnings(url: string): string[] {
  const missing = missingPrograms({
    restic: 'restic',
    ...(/^davs?:/.test(url) && { rclone: 'rclone' }),
  })
  if (missing === undefined) return []
  const { message, fix } = missing
  return [toDo(`${message}, so old backups cannot be deleted`, `on each full node, ${fix}`)]
}

async function warningsOf(
  { paths }: Context,
  address: ReturnType<typeof addressOf>,
  { login }: Access,
): Promise<string[]> {
  if (address.kind !== 'folder')
    return login && address.url.startsWith('dav:')
      ? ['With dav://, the login crosses the network unencrypted. Use davs://.']
      : []
  const [own, other] = await Promise.all([stat(paths.dataFolder), stat(address.folder)])
  return own.dev === other.dev
    ? ['That directory is on the same disk as the data of this node, and would be lost with it.']
    : []
}

function checkTimeZone(timeZone: string): void {
  try {
    Intl.DateTimeFormat('en', { timeZone })
  } catch (cause) {
    throw new UsageError(`there is no time zone ${timeZone}: give one such as Europe/Berlin`, {
      cause,
    })
  }
}

function newPassphrase(): string {
  const character = (): string =>
    PASSPHRASE_CHARACTERS.charAt(randomInt(PASSPHRASE_CHARACTERS.length))
  return Array.from({ length: 6 }, () => Array.from({ length: 4 }, character).join('')).join('-')
}
