/** Describes the status of projects, as data and as text. */
import { withoutUser } from '../../core/git/address.ts'
import { isRevoked } from '@mycelium/identity'
import { toDo } from '@mycelium/interface/errors'
import { pause, within } from '@mycelium/interface/system'
import {
  conditionOf,
  type Conditions,
  conditionsOf,
  isTroubled,
  type ProjectState,
  stateBy,
} from '../../core/status/project-health.ts'
import { keepsRestarting, mergeRestarts, QUIET_MS } from '../../core/status/restarts.ts'
import type { ServiceStatus } from '../../core/status/service-status.ts'
import { noteOf, stateWith, troublesOf } from '../../core/status/troubles.ts'
import { withLinks } from '../../core/status/web-links.ts'
import type { Call } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import type { Context, Lan, Vm } from '../context.ts'
import { outOfMemoryNotes } from './usage.ts'
import { awaitBoot } from '../guest/await-boot.ts'
import { withEngine } from '../guest/engine-access.ts'
import { deviceLines } from '../serial/plan.ts'
import { followFindings, pauseOf } from './following.ts'
import { findGuest, type FindOptions, guestOf, halfRemoved, isolatedNote } from '../guest/vm.ts'
import { offeredHealth, offeredRestarts } from './health-offers.ts'
import { describeSite, siteOf } from '../https/sites.ts'
import type { ProjectRecord } from '../store.ts'
import { mayGoBack, offeredFacts, probeFindings } from './troubles.ts'

/** The timeout of a summary, which matches how long `status` waits for a component. */
const SUMMARY_MS_MAX = 2_000
/** The timeout for an engine to list its containers. After it, the published health is used. */
const ASK_MS_MAX = 15_000
/** How long a command waits for health checks and for a standby. Both continue afterwards. */
const SETTLE_MS_MAX = 120_000
const SETTLE_POLL_INTERVAL_MS = 2_000

export const SURVIVES = {
  memory: 'with memory and open connections',
  disk: 'by rebooting with all flushed data',
  restart: 'by rebooting with new containers and empty volumes',
} as const

const NO_STANDBY = 'It is protected again when that machine can run it, or when another one joins.'
const REMOVED = 'was removed from the network'

type Options = Pick<Call, 'signal' | 'actor'>

export async function describe(
  context: Context,
  record: ProjectRecord,
  lan: Lan,
  { withUsage, ...options }: Options & FindOptions,
): Promise<ProjectView> {
  const { name } = record
  const vm = await findGuest(context, record, { ...options, withUsage })
  const runs = vm?.state === 'running'
  const listed = runs ? await askEngine(context, record, options) : undefined
  const watched = offeredRestarts(context.directory, name)
  const containers = listed?.map((one) =>
    one.restarts ? { ...one, restarts: mergeRestarts(one.restarts, watched.get(one.name)) } : one,
  )
  const offered = runs ? offeredHealth(context.directory, name) : undefined
  const conditions = containers ? conditionsOf(containers) : offered
  const published = runs ? lan.vms.find((one) => one.vm === name) : undefined
  const services =
    containers?.map(({ startError: _, ...one }) => ({ ...one, condition: conditionOf(one) })) ??
    Object.entries(offered ?? {}).map(([name, condition]) => ({
      ...{ name, condition },
      ...(watched.has(name) && { restarts: watched.get(name) }),
    }))
  const site = runs ? await describeSite(context, record, lan, options) : undefined
  // A certificate is for the site's names, and not for the project's address.
  const urls = (published?.urls ?? []).filter(
    (url) => !siteOf(record) || !/^https:[^:]*$/.test(url),
  )
  const isEmpty = record.stage !== 'deployed' && containers?.length === 0
  return {
    name,
    ...(record.namespace && { namespace: record.namespace }),
    state: stateOf(record, vm, conditions),
    ...(vm && { vm, survive: vm.survive ?? 'memory' }),
    services,
    ...(record.git && { git: { ...record.git, url: withoutUser(record.git.url) } }),
    ...(record.following && { isFollowing: true }),
    ...(pauseOf(context, record) && { isFollowingPaused: true }),
    ...(record.following?.setBy && { followsAs: record.following.setBy }),
    urls: [...(site?.urls ?? []), ...withLinks(urls, record.httpCandidates)],
    notes: [
      ...(containers ?? []).flatMap(startNote),
      ...outOfMemoryNotes({ services, vm }),
      ...failureNote(context, record),
      ...followFindings(context, record).map(noteOf),
      ...notesOf(record, vm, conditions),
      ...(runs ? probeFindings(context, record, conditions).map(noteOf) : []),
      ...(vm ? standbyNotes(context, vm) : []),
      ...(vm?.noWayOut ? [vm.noWayOut] : []),
      ...(vm?.updateDue ? [vm.updateDue] : []),
      ...new Set([...(site?.notes ?? []), ...(published?.notes ?? [])]),
      ...(runs ? deviceNotes(lan, name) : []),
      ...deviceLines(record.serialDevices).map((line) => `It has the serial device ${line}.`),
      ...(runs && record.lacksAddress ? [noAddressNote(lan)] : []),
    ],
    message: vm ? guestStatusMessage(context, vm, isEmpty, options) : 'it has no guest',
  }
}

/**
 * Describes a project once its services have started and its standby is in sync, or after a
 * timeout. It does not wait for a standby that cannot be synchronized.
 */
export async function describeSettled(
  context: Context,
  record: ProjectRecord,
  { signal, waitFor, actor }: Call,
): Promise<ProjectView> {
  const { clock, call } = context
  const until = clock.now() + SETTLE_MS_MAX
  waitFor(`the state of ${record.name}`)
  for (; ; await pause(SETTLE_POLL_INTERVAL_MS, signal, clock)) {
    signal.throwIfAborted()
    const view = await describe(context, record, await call('house.list', {}, { signal }), {
      signal,
      actor,
    })
    const awaited = awaitedOf(context, view)
    // A crash shortly before the timeout gets its full quiet time.
    const extraMs = view.state === 'degraded' ? QUIET_MS : 0
    if (awaited === undefined || clock.now() >= until + extraMs) return view
    waitFor(awaited)
  }
}

/** Describes a project whose guest may just have booted, once its services are ready. */
export async function describeBooted(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<ProjectView> {
  if ((await guestOf(context, record, call)).state !== 'stopped')
    await awaitBoot(context, record, call)
  return await describeSettled(context, record, call)
}

export function stateOf(
  { stage }: ProjectRecord,
  vm: Vm | undefined,
  conditions: Conditions | undefined,
): ProjectState {
  if (vm === undefined || stage === 'removing' || vm.convertsTo) return 'unfinished'
  if (vm.startsAgain) return 'starting'
  if (vm.state !== 'running') return vm.state
  if (stage !== 'deployed') return 'unfinished'
  // After a failover, such a guest removes its containers, and then creates them again.
  const isRecreating = vm.survive === 'restart' && Object.keys(conditions ?? {}).length === 0
  return isRecreating ? 'starting' : stateBy(conditions)
}

function awaitedOf(
  context: Context,
  { name, state, services, vm }: ProjectView,
): string | undefined {
  if (state === 'starting') {
    const starting = services.filter(({ condition }) => condition === 'starting')
    return `${starting.map((one) => one.name).join(', ') || name} to be ready`
  }
  if (state === 'degraded') {
    // One or two crashes are usual while a service waits for its database.
    const troubled = services.filter(({ condition }) => isTroubled(condition))
    const mayRecover = troubled.every(
      ({ condition, restarts }) =>
        condition === 'restarting' && restarts && !keepsRestarting(restarts),
    )
    const names = [...new Set(troubled.map((one) => one.name))].join(', ')
    return mayRecover
      ? `${names} to run for ${QUIET_MS / 1_000} s without another crash`
      : undefined
  }
  if (state !== 'running' || vm === undefined) return undefined
  const filled = emptyStandbysOf(context, vm).filter(({ obstacle }) => obstacle === undefined)
  if (filled.length === 0) return undefined
  return `the standby on ${filled.map(({ node }) => node).join(', ')} to finish syncing ${name}`
}

/** If a running guest has no in-sync standby, returns its standbys and what blocks each. */
function emptyStandbysOf(
  { fabric, membership }: Context,
  { state, node: active, hosts, backups: standbyCount, protectedBy, unable = [] }: Vm,
): { readonly node: string; readonly obstacle: string | undefined }[] {
  if (state !== 'running' || standbyCount === 0 || protectedBy.length > 0) return []
  const answering = fabric.peers.filter(({ isSilent }) => !isSilent)
  const reached = new Set<string>([fabric.nodeId, ...answering.map(({ peer }) => peer)])
  return hosts
    .filter((node) => node !== active)
    .map((node) => {
      if (isRevoked(membership, node)) return { node, obstacle: REMOVED }
      const why = unable.find((one) => one.node === node)?.why
      return {
        node,
        obstacle: reached.has(node) ? why && `cannot run it: ${why}` : 'is unreachable',
      }
    })
}

/** Explains why no standby can be synchronized. Undefined if one can, or none is needed. */
function standbyTroubleOf(context: Context, vm: Vm): string | undefined {
  const standbys = emptyStandbysOf(context, vm)
  if (standbys.length === 0 || standbys.some(({ obstacle }) => !obstacle)) return undefined
  return standbys
    .map(
      ({ node, obstacle }) =>
        `its standby${obstacle === REMOVED ? `, ${node},` : ` ${node}`} ${obstacle}`,
    )
    .join('; ')
}

function standbyNotes(context: Context, vm: Vm): string[] {
  if (standbyTroubleOf(context, vm) === undefined) return []
  const areRemoved = emptyStandbysOf(context, vm).every(({ obstacle }) => obstacle === REMOVED)
  return [areRemoved ? 'It is protected again when another machine can run it.' : NO_STANDBY]
}

/** Returns undefined if the engine does not answer. */
export async function askEngine(
  context: Context,
  record: ProjectRecord,
  { signal }: Options,
): Promise<readonly ServiceStatus[] | undefined> {
  try {
    return await withEngine(context, record, (engine) =>
      within(ASK_MS_MAX, signal, (signal) => engine.services({ signal })),
    )
  } catch {
    signal.throwIfAborted()
    return undefined // this node lacks the key, or the notes report the silent engine
  }
}

/** @param isEmpty - true if no deploy has created a service yet */
function guestStatusMessage(
  context: Context,
  vm: Vm,
  isEmpty: boolean,
  { actor }: Options,
): string {
  const { state, node, backups: standbyCount, hosts, survive = 'memory', message } = vm
  if (vm.convertsTo) return message
  if (vm.startsAgain) return 'its guest reboots for a change'
  if (state === 'stopped') return 'its data is kept'
  if (state !== 'running') return `its guest: ${message}`
  const isHere = node === context.fabric.nodeId && actor === undefined
  const where = `on ${isHere ? 'this machine' : node}`
  if (isEmpty) return `its guest runs ${where}, and has no services`
  if (vm.isProtected) return `${where}; survives a host failure ${SURVIVES[survive]}`
  if (standbyCount === 0) return `${where}, without a standby: it does not survive a host failure`
  const trouble = standbyTroubleOf(context, vm)
  if (trouble) return `${where}; not protected: ${trouble}`
  if (hosts.length > 1) return `${where}; ${message}`
  return `${where}. Not protected yet: it gets a standby when a machine with capacity joins`
}

function notesOf(
  record: ProjectRecord,
  vm: Vm | undefined,
  conditions: Conditions | undefined,
): string[] {
  const { name, stage } = record
  if (stage === 'removing') return [halfRemoved(record)]
  if (record.isFilling) return ['It is being cloned or restored. If that has ended, repeat it.']
  if (vm?.convertsTo) {
    const when = vm.survive === 'restart' ? `, once ${vm.hosts[0]} with its volumes is up` : ''
    return [`If its deploy was interrupted, it soon boots in its former mode${when}.`]
  }
  const notes = Object.entries(conditions ?? {})
    .filter(([, condition]) => isTroubled(condition) && condition !== 'waiting')
    .map(([service]) => `To see what is wrong with ${service}: mycelium logs ${name} ${service}`)
  if (notes.length > 0 && stage === 'deployed' && mayGoBack(record)) notes.push(wayBack(name))
  if (stage !== 'deployed' || vm === undefined) notes.push(unfinishedNote(record))
  else if (vm.state === 'stopped' && !vm.startsAgain)
    notes.push(`To start it: mycelium start ${name}`)
  else if (vm.state === 'running' && conditions === undefined)
    notes.push(`Its engine does not answer yet. If this persists: mycelium vm console ${name}`)
  for (const network of record.lostNetworks ?? [])
    notes.push(toDo(`It has lost its place on the private network ${network}`, 'deploy it again.'))
  if (vm?.isIsolated) notes.push(isolatedNote(record))
  return notes
}

function unfinishedNote(record: ProjectRecord): string {
  if (record.underway) return 'It is being changed. The network finishes that if it is interrupted.'
  if (mayGoBack(record))
    return `Its last deploy has failed, so deploy it again or go back. ${wayBack(record.name)}`
  return 'Its last deploy is not finished. If none is running, deploy it again.'
}

export function wayBack(name: string): string {
  return `To undo the last change and keep all data: mycelium rollback ${name} --keep-data`
}

function failureNote({ failedDeploys }: Context, { name, stage }: ProjectRecord): string[] {
  const cause = stage === 'new' || stage === 'deploying' ? failedDeploys.get(name) : undefined
  return cause === undefined ? [] : [`The last deploy from this node failed: ${cause}`]
}

/** Says what keeps a container from starting, which its logs cannot tell. */
function startNote({ name, waitsFor, startError, isStopped }: ServiceStatus): string[] {
  if (waitsFor === undefined && startError !== undefined && !isStopped)
    return [`${name} could not start: ${startError}`]
  if (waitsFor?.problem === undefined) return []
  const { share, problem } = waitsFor
  return [`${name} waits for the share ${share}, and then starts by itself: ${problem}`]
}

function deviceNotes({ devices = [] }: Lan, name: string): string[] {
  const {
    mac,
    address = 'no address from DHCP',
    notes,
  } = devices.find(({ vm }) => vm === name) ?? {}
  return notes ? [`On the LAN it is the device ${mac}, with ${address}.`, ...notes] : []
}

function noAddressNote({ range }: Lan): string {
  const steps =
    range === undefined
      ? 'let the router assign addresses, and deploy again: mycelium lan range dhcp'
      : 'deploy it again.'
  return `For the whole LAN to reach it, ${steps}`
}

/** Summarizes all projects in one line from their published health, without querying engines. */
export async function summarize(context: Context, signal: AbortSignal): Promise<string> {
  const parts = context.records.all.map(async (record) => {
    const { name } = record
    const late = pause(SUMMARY_MS_MAX, signal, context.clock).then(() => 'unknown')
    const known = findGuest(context, record, { signal }).then(
      (vm) => {
        const facts = offeredFacts(context, record)
        const state = stateWith(stateOf(record, vm, facts.conditions), troublesOf(facts))
        return vm?.state === 'running' && !vm.isProtected ? `${state}, not protected` : state
      },
      () => 'unknown',
    )
    return `${name}: ${await Promise.race([known, late])}`
  })
  return (await Promise.all(parts)).sort().join('; ')
}
