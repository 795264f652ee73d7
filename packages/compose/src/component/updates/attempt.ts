/** Looks for a candidate in a project's window, and begins its guarded change. */
import { codeOf } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { within } from '@mycelium/interface/system'
import type { Candidate } from '../../core/updates/guarded-change.ts'
import { describeProblem } from '../../core/updates/judgement.ts'
import { NOT_RUNNING, obstacleTo } from '../../core/updates/outcomes.ts'
import { type Part, windowOf } from '../../core/updates/schedule.ts'
import { isOfHub, type NewerImage } from '../../engine/apply/newer-images.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withEngineRetries } from '../guest/engine-access.ts'
import { findGuest } from '../guest/vm.ts'
import { isOutage, withProjectLock } from '../project-lock.ts'
import type { ProjectRecord } from '../store.ts'
import { checkImages, checkSystem, countHubRequests, summaryOf } from './check.ts'
import { listed } from './describe.ts'
import { beginGuarded } from './guard.ts'
import { observe } from './judge.ts'
import { changeUpdates } from '../update-store.ts'

/** The pause after an obstacle, which may pass while the window is open. */
const RETRY_MS = 900_000
/** How long the downloads for one update may take. */
const FETCH_MS_MAX = 3_600_000
/** A change that is begun at the end of its window still has this long to take its snapshot. */
const GRACE_MS = 300_000
/** An answer of Debian's servers serves all projects for this long. */
const FRESH_MS_MAX = 3_600_000

export interface DueAttempt {
  readonly record: ProjectRecord
  readonly part: Part
  readonly closesAt: number
  /** Aborts when the downloads have to make way for another project. */
  readonly preempted: AbortSignal
}

/** Rejects only if it cannot store how far it has got. */
export async function attemptUpdate(context: Context, due: DueAttempt, call: Call): Promise<void> {
  const { record, part, closesAt } = due
  const at = context.clock.unixMs()
  const obstacle = await tryToBegin(context, due, call).catch((error: unknown) => {
    if (call.signal.aborted || isOutage(error)) throw error
    if (due.preempted.aborted) return 'its download had to make way for another update'
    if (codeOf(error) === 'ERR_LEASE_HELD') return 'a command was changing it'
    // The errors of the engine may quote the Compose file.
    if (!codeOf(error)?.startsWith('ERR_COMPOSE_')) return messageOf(error)
    return `a download has failed; to see why: mycelium update ${record.name} --only images`
  })
  const until = obstacle === undefined ? closesAt : context.clock.unixMs() + RETRY_MS
  const attempt = { at, until, obstacle }
  await changeUpdates(
    context.records,
    record,
    ({ attempts }) => ({ attempts: { ...attempts, [part]: attempt } }),
    call,
  )
}

/** Resolves with the obstacle, if there is one. */
async function tryToBegin(
  context: Context,
  { record, part, closesAt, preempted }: DueAttempt,
  call: Call,
): Promise<string | undefined> {
  const { name } = record
  const obstacle = await obstacleOf(context, record, call)
  if (obstacle !== undefined) return obstacle
  // The downloads hold no lock, so that no command has to wait for them.
  const fetch = part === 'images' ? fetchImages : fetchSystem
  const found = await within(FETCH_MS_MAX, AbortSignal.any([call.signal, preempted]), (signal) =>
    fetch(context, record, { ...call, signal }),
  )
  if (found === undefined) return undefined
  const begin = async (own: Call): Promise<string | undefined> => {
    const now = await context.records.get(name, own)
    const { schedule: network } = await context.updates.read(own)
    if (windowOf(part, { own: now.updates?.schedule, network }) === undefined) return undefined
    if (now.id !== record.id || now.ending?.occurrence !== record.ending?.occurrence)
      return 'it was changed during the download'
    if (context.clock.unixMs() >= closesAt) return 'its window closed during the download'
    const candidate = { ...found, notAfter: closesAt + GRACE_MS }
    return (
      (await obstacleOf(context, now, own)) ?? (await beginGuarded(context, name, candidate, own))
    )
  }
  return await withProjectLock(context, name, call, begin, 'fail')
}

/** An update can only be judged if all was well before it. */
export async function obstacleOf(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<string | undefined> {
  const obstacle = obstacleTo(record, [], context.clock.unixMs())
  if (obstacle !== undefined) return obstacle
  const vm = await findGuest(context, record, call)
  if (vm?.state !== 'running') return NOT_RUNNING
  if (vm.isIsolated) return 'it is a copy without a route out'
  return describeProblem(await observe(context, record, call))
}

/** Resolves with a candidate, or with undefined if there is nothing to do. */
type Fetched = Promise<Candidate | undefined>

async function fetchImages(context: Context, record: ProjectRecord, call: Call): Fetched {
  const payer = record.namespace
  const check = (own: Call) => checkImages(context, { record, payer }, own)
  const found = await withProjectLock(context, record.name, call, check, 'fail')
  const { rejected = [] } = record.updates ?? {}
  const newer: NewerImage[] = []
  for (const image of found.newer) {
    if (image.isExcluded || image.id !== undefined) {
      newer.push(image)
      continue
    }
    await countHubRequests(context, { payer, count: Number(isOfHub(image.name)) }, call)
    const id = await withEngineRetries(context, record, call, (engine, own) =>
      engine.fetchNewer(image, own),
    )
    if (id !== undefined) newer.push({ ...image, id })
  }
  await changeUpdates(
    context.records,
    record,
    (now) => ({ check: now.check && { ...now.check, ...summaryOf({ ...found, newer }, now) } }),
    call,
  )
  // The new image of a stopped service could not be judged.
  const all = await withEngineRetries(context, record, call, (engine) => engine.services(call))
  const isStarted = (service: string): boolean =>
    !all.some(({ name, isStopped }) => name === service && isStopped)
  const ids = newer.flatMap(({ services, id, isExcluded }) =>
    isExcluded || id === undefined || rejected.includes(id)
      ? []
      : services.filter(isStarted).map((service) => [service, id] as const),
  )
  if (ids.length === 0) return undefined
  const details = Object.fromEntries(ids)
  const label = `newer images of ${listed(Object.keys(details))}`
  return { kind: 'images', label, keys: [...new Set(Object.values(details))], details }
}

async function fetchSystem(context: Context, record: ProjectRecord, call: Call): Fetched {
  const { vmSystems, updates, clock } = context
  const { newestSystem: known } = await updates.read(call)
  const isFresh = known !== undefined && Math.abs(clock.unixMs() - known.at) < FRESH_MS_MAX
  const packages = isFresh ? known.packages : await checkSystem(context, call)
  const present = await vmSystems.read(record.name, call)
  const isUseless = (key: string): boolean =>
    key === present.packages || record.updates?.rejected?.includes(key) === true
  if (isUseless(packages)) return undefined
  const system = await vmSystems.buildNewest(call)
  const key = system.packages ?? system.digest
  if (isUseless(key)) return undefined
  return { kind: 'system', label: 'a newer system', keys: [key], details: system }
}
