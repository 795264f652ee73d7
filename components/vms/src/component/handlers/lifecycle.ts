/** The daemon's handlers of the `vm` commands for existing VMs. */
import { randomBytes } from 'node:crypto'
import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { delayTroubleOf } from '../../core/health/delay-texts.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import { undone } from '../../core/disks/conversion.ts'
import {
  bestStandby,
  describeLack,
  hasRoom,
  whyNotNew,
} from '../../core/placement/plan-vm-hosts.ts'
import { reservesMemory } from '../../core/memory/vm-memory.ts'
import { checkScratchHost } from '../volume/scratch-host.ts'
import type { CostRecorder } from '../costs/recorder.ts'
import { type VmDefinition, withVersion } from '../definition.ts'
import { standbysIn, describeVm, fixOfLost, withPowerCut } from '../describe/describe-vm.ts'
import { describeLoss, fixOfLostDisk, isDiskLost } from '../disks/describe-files.ts'
import { planBoot } from './plan-boot.ts'
import { stateOf, type VmView } from '../leases/vm-view.ts'
import type { WriteOffInit } from '../leases/vm-leases.ts'
import { describeSystemAge } from '../images/system-age.ts'
import { describeUsage } from '../describe/describe-usage.ts'
import { checkRoomToBoot } from '../placement/room-to-boot.ts'
import type { VmManager } from '../vm-manager.ts'
import { checkStopped } from '../volume/vm-volumes.ts'

/** The most console lines that `vm.show` returns. */
const SHOWN_LINES_MAX = 20
/** How long a standby may take to take over and record it, once the lease is free. */
const TAKEOVER_MS_MAX = 15_000
/**
 * How long a migration may take: throttling the guest, and resuming it on the target or the source.
 */
const MOVE_MS_MAX = 45_000

export async function vmList(vms: VmManager): Promise<CommandResult<'vm.list'>> {
  const all = vms.definitions.all.map(async (definition) => await describeNow(vms, definition))
  return { vms: await Promise.all(all) }
}

export async function vmShow(
  vms: VmManager,
  costs: CostRecorder,
  { name, withUsage }: CommandInput<'vm.show'>,
): Promise<CommandResult<'vm.show'>> {
  const definition = await definitionOf(vms, name)
  const host = vms.hosts.get(name)
  const { state, pid, qemuPid, vcpuThreads = [], takeover } = host ?? {}
  const vm = await describeNow(vms, definition)
  // The last words of a standby that is being filled are about an earlier connection.
  const isFilled = state?.role === 'backup' && vm.message.includes('copying to')
  const usage =
    withUsage && (await describeUsage(vms, costs, definition, vm.node as NodeId | undefined))
  return {
    vm: { ...vm, ...usage },
    ...(state && {
      here: {
        ...state,
        ...(isFilled && { text: 'waits' }),
        ...(pid && { pid }),
        ...(qemuPid && { qemuPid, vcpuThreads: [...vcpuThreads] }),
      },
    }),
    ...(takeover && { takeover }),
    ...trafficOf(vms, name),
    output: host?.console.read().lines.slice(-SHOWN_LINES_MAX) ?? [],
  }
}

export async function vmConsole(
  vms: VmManager,
  { name, after, waitSeconds }: CommandInput<'vm.console'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.console'>> {
  await definitionOf(vms, name)
  const waitMs = waitSeconds * 1_000
  const part = await vms.consoles.read({ vm: name, after, waitMs }, options)
  return { ...part, lines: [...part.lines] }
}

function trafficOf(vms: VmManager, name: string): Pick<CommandResult<'vm.show'>, 'traffic'> {
  const stats = vms.gateway?.stats(name)
  if (stats === undefined) return {}
  const { passed, undone, overflowed, contradictions: secondCopies } = stats
  return { traffic: { packetsReleased: passed, packetsDropped: undone + overflowed, secondCopies } }
}

export async function vmStop(
  vms: VmManager,
  { name, force = false }: CommandInput<'vm.stop'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.stop'>> {
  const before = await definitionOf(vms, name)
  // This refuses before anything has changed, if no host answers.
  if (!force) await vms.survey.isEnded(await vms.leases.lastGrant(name))
  const { active } = await vms.leases.view(name)
  const definition = await vms.definitions.change(
    name,
    (now) => {
      const stopped = stoppedOn(undone(now), active)
      if (force && now.firmware) return { ...stopped, isStopForced: true }
      return now.isStopped && !now.startsAgain && !now.conversion ? undefined : stopped
    },
    options,
  )
  if (definition.disk === undefined) await writeOff(vms, definition, force)
  if (definition.disk ?? definition.volume) {
    await vms.leases.until(name, ({ active }) => active === undefined, options)
  }
  if (definition.disk) await writeOff(vms, definition, force)
  const ended = await vms.leases.view(name)
  const vm = await describeNow(vms, definition, ended)
  if (!active && !reservesMemory(before)) return { vm, isUnchanged: true }
  return { vm: active && !force ? withPowerCut(vm, definition, ended) : vm }
}

/** Makes sure that no host resumes a stopped VM. Unless forced, one of its hosts must agree. */
export async function writeOff(
  { leases, survey }: VmManager,
  { name, disk }: VmDefinition,
  force = false,
): Promise<void> {
  const untilEnded: WriteOffInit['untilEnded'] = (view, signal) => survey.untilEnded(view, signal)
  await leases.writeOff(name, { hasDisk: disk !== undefined, ...(!force && { untilEnded }) })
}

/**
 * Returns the definition of the stopped VM. With a scratch disk, the active host is moved first, so
 * that the VM boots there again.
 */
export function stoppedOn(vm: VmDefinition, active: NodeId | undefined): VmDefinition {
  const isFirst = (node: NodeId): number => Number(vm.survive === 'restart' && node === active)
  const hosts = vm.hosts.toSorted((one, other) => isFirst(other) - isFirst(one))
  return { ...vm, hosts, isStopped: true, startsAgain: undefined }
}

/**
 * Boots a VM that was stopped for a change, if its guest has ended and no other node has booted it.
 */
export async function startAgain(
  vms: VmManager,
  name: string,
  options: AbortOptions,
): Promise<void> {
  const { active } = await vms.leases.view(name)
  const { startsAgain, rollback, firmware } = await definitionOf(vms, name)
  if (active !== undefined || !startsAgain || rollback) return
  // An expired lease does not show that a system has finished its shutdown.
  if (firmware && !(await vms.survey.isEnded(await vms.leases.lastGrant(name)))) return
  await vmStart(vms, { name }, { ...options, isAgain: true })
}

/** Reads a VM's definition and lease. If its guest is shutting down, it first waits for that. */
async function afterShutdown(
  vms: VmManager,
  name: string,
  options: AbortOptions,
): Promise<{ readonly before: VmDefinition; readonly now: VmView }> {
  for (;;) {
    const before = await definitionOf(vms, name)
    const now = await vms.leases.view(name)
    if (!before.isStopped || now.active === undefined) return { before, now }
    // One of its hosts may boot it again between two reads of the lease.
    const hasEnded = ({ active, view }: VmView): boolean =>
      active === undefined || view.epoch !== now.view.epoch || !vms.definitions.get(name)?.isStopped
    await vms.leases.until(name, hasEnded, options)
  }
}

/** @throws {NotReadyError} the VM's disk is being filled or rolled back */
export function checkBootable({ name, isFilling, rollback }: VmDefinition): void {
  if (rollback) {
    const fix = 'wait, and start its hosts if they are off. A full node then finishes the rollback'
    throw new NotReadyError(`${name} is being rolled back`, { fix })
  }
  if (!isFilling) return
  const fix = 'wait for its clone or restore, or repeat that command if it has ended'
  throw new NotReadyError(`${name} has not got all its data`, { fix })
}

export async function vmStart(
  vms: VmManager,
  { name }: CommandInput<'vm.start'>,
  { isAgain = false, ...options }: AbortOptions & { readonly isAgain?: boolean },
): Promise<CommandResult<'vm.start'>> {
  const { before, now } = await afterShutdown(vms, name, options)
  checkBootable(before)
  await checkScratchHost(vms, before)
  if (stateOf(before, now) === 'lost' && before.survive === undefined) {
    const loss = describeLoss(before, await vms.placement.candidates(before))
    throw new NotReadyError(`no node runs ${name}, and it was not stopped`, {
      fix: loss?.fix ?? fixOfLost(before),
    })
  }
  const candidates = before.isStopped ? await vms.placement.candidates(before) : []
  if (before.isStopped && isDiskLost(before, candidates)) {
    throw new NotReadyError(`no host has a complete copy of the disk of ${name}`, {
      fix: fixOfLostDisk(before, candidates),
    })
  }
  const definition = await orderBoot(vms, { before, now, isAgain }, options)
  const vm = await describeNow(vms, definition, now)
  return before.isStopped ? { vm } : { vm, isUnchanged: true }
}

/** Chooses the hosts of a stopped VM, and tells them to boot it. */
export async function orderBoot(
  vms: VmManager,
  { before, now, isAgain }: { before: VmDefinition; now: VmView; isAgain: boolean },
  options: AbortOptions,
): Promise<VmDefinition> {
  const { name } = before
  await vms.volumes.prepare(before, options)
  const planned = await planBoot(vms, before)
  const admit = async (vm: VmDefinition, all: readonly VmDefinition[]): Promise<VmDefinition> => {
    const hosts = checkRoomToBoot(vm, await vms.findHosts(before, { ...options, all }))
    return { ...vm, hosts }
  }
  const definition = await vms.definitions.change(
    name,
    (latest) => {
      if (!latest.isStopped || (isAgain && !latest.startsAgain)) return undefined
      checkBootable(latest)
      if (latest.volume && latest.volume.stage !== 'written') {
        throw new ConflictError(`${name} has no whole disk any more: mycelium vm delete ${name}`)
      }
      const bootEpoch = String(now.view.epoch)
      const isNew = latest.isNew && latest.bootEpoch === bootEpoch
      const started = { ...undone(latest), ...planned, isStopped: false, startsAgain: undefined }
      return withVersion({ ...started, isNew, bootEpoch, isStopForced: undefined })
    },
    reservesMemory(before) ? options : { ...options, admit },
  )
  await vms.volumes.follow(definition, options)
  return definition
}

export async function vmProtect(
  vms: VmManager,
  { name, backups: standbyCount }: CommandInput<'vm.protect'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.protect'>> {
  const before = await definitionOf(vms, name)
  checkHolding(before.unprotected, standbyCount)
  await setReplicas(vms, before, standbyCount, options)
  const hosts = await vms.placement.plan({ ...before, backups: standbyCount })
  const change = (now: VmDefinition): VmDefinition => ({
    ...now,
    backups: standbyCount,
    hosts: [...hosts],
  })
  const definition = await vms.definitions.change(name, change, options)
  await vms.volumes.follow(definition, options)
  return { vm: await describeNow(vms, definition) }
}

/** Sets the replicas of the VM's volume. More of them use quota, which is therefore taken first. */
async function setReplicas(
  { definitions, volumes }: VmManager,
  vm: VmDefinition,
  standbyCount: number,
  options: AbortOptions,
): Promise<void> {
  const reserves = vm.namespace !== undefined && standbyCount > vm.backups
  if (reserves)
    await definitions.change(vm.name, (now) => ({ ...now, backups: standbyCount }), options)
  try {
    await volumes.protect({ ...vm, backups: standbyCount }, options)
  } catch (error) {
    // After an abort, the volume may have changed nevertheless, so the quota stays taken.
    if (reserves && !options.signal?.aborted)
      await definitions.change(vm.name, (now) => ({ ...now, backups: vm.backups }))
    throw error
  }
}

/** Refuses `hold` without standbys, because the VM's output would never be released. */
export function checkHolding(unprotected: VmDefinition['unprotected'], standbyCount: number): void {
  if (unprotected === 'continue' || standbyCount > 0) return
  throw new UsageError('--unprotected hold needs a standby, or the output is never released')
}

/** Handles `vm.migrate`. The target becomes a standby first if it is not one. */
export async function vmMigrate(
  vms: VmManager,
  { name, to }: CommandInput<'vm.migrate'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.migrate'>> {
  const before = await definitionOf(vms, name)
  const { hosts, backups: standbyCount } = before
  const now = await vms.leases.view(name)
  const { view, active } = now
  if (active === undefined) throw new NotReadyError(`${name} does not run`)
  const all = await vms.placement.candidates(before)
  const target = (to as NodeId | undefined) ?? bestStandby(standbysIn(now), all)
  if (target === active) throw new ConflictError(`${name} runs there already`)
  // Without standbys, the repair loop would remove the extra host before the guest got there.
  if (target === undefined || (standbyCount === 0 && !hosts.includes(target))) {
    const copy = `add a standby: mycelium vm protect ${name} --standbys 1`
    throw new NotReadyError(`${name} has no standby in sync`, {
      fix: standbyCount === 0 ? copy : 'name one with --to, or wait',
    })
  }
  const { unmet } = all.find(({ node }) => node === target) ?? {}
  if (unmet !== undefined) throw new ConflictError(`${name} cannot run on ${target}: ${unmet}`)
  if (!hosts.includes(target)) {
    const candidates = all.filter(({ node }) => node === target)
    const [candidate] = candidates
    if (!candidate) throw new UsageError(`${target} is unreachable, or hosts no VMs`)
    const why = whyNotNew(candidate)
    if (why !== undefined) throw new ConflictError(`${name} cannot run on ${target}: ${why}`)
    if (!hasRoom(candidate, before, 'active')) {
      throw new NotReadyError(describeLack({ ...before, backups: 0, candidates }))
    }
    // The target replaces one standby, and the others protect the guest meanwhile.
    const wanted = [...new Set([active, target, ...standbysIn(now)])].slice(0, standbyCount + 1)
    const change = (latest: VmDefinition): VmDefinition => ({ ...latest, hosts: wanted })
    await vms.volumes.follow(await vms.definitions.change(name, change, options), options)
  }
  await vms.leases.until(name, (latest) => standbysIn(latest).includes(target), options)
  const attempt = randomBytes(8).toString('hex')
  const move = { to: target, epoch: String(view.epoch), attempt }
  const definition = await vms.definitions.change(name, (now) => ({ ...now, move }), options)
  try {
    return { vm: await describeNow(vms, definition, await untilMoved(vms, definition, options)) }
  } catch (error) {
    // Withdraw the request, so that the migration does not happen later.
    await vms.definitions.change(name, (now) =>
      now.move?.attempt === attempt ? { ...now, move: undefined } : undefined,
    )
    throw error
  }
}

/**
 * Waits until the VM runs on the target. Rejects with `ERR_NODE_NOT_READY` and the reason if it
 * does not.
 */
async function untilMoved(
  vms: VmManager,
  { name, move, ttlMs, survive, shutdownSeconds = 0 }: VmDefinition,
  options: AbortOptions,
): Promise<VmView> {
  const { to, epoch = '' } = move ?? {}
  const withinMs = ttlMs + MOVE_MS_MAX + (survive ? shutdownSeconds * 1_000 : 0)
  const settled = new AbortController()
  const signal = AbortSignal.any([settled.signal, ...(options.signal ? [options.signal] : [])])
  const refusalIn = (now: VmDefinition | undefined): string | undefined =>
    now?.move?.attempt === move?.attempt ? now?.move?.refusal : undefined
  // While the record shows a departure, the guest may still resume on the source.
  const isOver = ({ active, record, view }: VmView): boolean =>
    active !== undefined && view.epoch > BigInt(epoch) && record?.departure === undefined
  try {
    const now = await Promise.race([
      vms.leases.until(name, isOver, { signal, withinMs }),
      vms.definitions.until(name, refusalIn, signal).then((refusal) => {
        throw new NotReadyError(`${name} was not moved: ${refusal}`)
      }),
    ])
    if (now.active === to) return now
    throw new NotReadyError(`${to} did not take over ${name}, which runs on ${now.active}`)
  } finally {
    settled.abort()
  }
}

/** Handles `vm.failover`: makes the active host process kill itself, to test a takeover. */
export async function vmFailover(
  vms: VmManager,
  { name }: CommandInput<'vm.failover'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.failover'>> {
  const { ttlMs } = await definitionOf(vms, name)
  const before = await vms.leases.view(name)
  if (before.active === undefined) throw new NotReadyError(`${name} does not run`)
  if (standbysIn(before).length === 0) {
    const fix = `wait for a standby: mycelium vm show ${name}`
    throw new NotReadyError(`${name} has no standby in sync, and would be lost`, { fix })
  }
  const { epoch } = before.view
  const failover = { epoch: String(epoch) }
  const definition = await vms.definitions.change(name, (now) => ({ ...now, failover }), options)
  const within = { ...options, withinMs: ttlMs + TAKEOVER_MS_MAX }
  const isNext = ({ active, view }: VmView): boolean => active !== undefined && view.epoch > epoch
  try {
    const now = await vms.leases.until(name, isNext, within)
    return { vm: await describeNow(vms, definition, now) }
  } catch (error) {
    // Withdraw the request, so that the failover does not happen later.
    await vms.definitions.change(name, (now) => ({ ...now, failover: undefined }))
    throw error
  }
}

export async function vmDelete(
  vms: VmManager,
  { name }: CommandInput<'vm.delete'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.delete'>> {
  const before = await definitionOf(vms, name)
  const check = (now: VmDefinition): void => checkStopped(now, before)
  check(before)
  await vms.volumes.removeUnused(before, options)
  await vms.volumes.remove(before, options)
  await vms.definitions.delete(name, check, options)
  return {}
}

/**
 * Returns the VM's current status.
 * @param now - the state of its lease, if it has been read already
 */
export async function describeNow(
  vms: VmManager,
  definition: VmDefinition,
  now?: VmView,
): Promise<CommandResult<'vm.create'>['vm']> {
  const candidates = await vms.placement.candidates(definition)
  const disk = await vms.volumes.show(definition)
  const view = now ?? (await vms.leases.view(definition.name))
  // A host that is not in sync may be syncing, or may have lost power a moment ago.
  const inSync = [view.active, ...standbysIn(view)]
  const others = view.active ? definition.hosts.filter((node) => !inSync.includes(node)) : []
  const silent = others.length > 0 ? await vms.placement.silentAmong(others) : []
  const reached = candidates.filter(({ node }) => !silent.includes(node))
  const age = describeSystemAge(vms, definition)
  const vm = { ...describeVm(vms, definition, view, reached, disk), ...age }
  const { rules } = definition
  const broken = rules ? vms.placement.brokenRules(definition) : []
  const isProject = definition.belongsTo?.startsWith('project ')
  const troubles = [broken, delayTroubleOf({ ...vm, isProject }) ?? []].flat()
  const warnings = [...(vm.warnings ?? []), ...troubles.map((one) => toDo(one.message, one.fix))]
  return { ...vm, ...(rules && { rules }), ...(warnings.length > 0 && { warnings }) }
}

/** Reads a VM's definition. Rejects with `ERR_NODE_USAGE` if there is no such VM. */
export async function definitionOf(vms: VmManager, name: string): Promise<VmDefinition> {
  const definition = await vms.definitions.find(name)
  if (definition === undefined) throw new UsageError(`there is no VM ${name}`)
  return definition
}
