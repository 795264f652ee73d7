/** Computes what a deploy would do, without changing anything. */
import { codeOf, mayWriteFormat, UsageError } from '@mycelium/component'
import { changeRules, describeRules } from '@mycelium/component/core'
import type { Advised } from '@mycelium/interface/errors'
import { whyReserved } from '@mycelium/vms'
import { isElastic, lackFields, lacksIn } from '@mycelium/vms/core'
import {
  diskChanges,
  isGrown,
  needsConfirmation,
  settleDisk,
} from '../../core/plan/disk-changes.ts'
import { lanDeviceLacks } from '../../core/model/lan-device.ts'
import { lanPortsOf, isForLan, newlyOpened, typedPortsOf } from '../../core/model/lan-ports.ts'
import { floorAfterDeploy } from '../../core/plan/memory-floor.ts'
import { HOST_VARIABLE, type ProjectSource } from '../../core/model/project-source.ts'
import { subnetWarnings } from '../../core/apply/subnets.ts'
import { createRecord } from '../project-ca.ts'
import type { Call } from '../call.ts'
import { type Input, LAN_DEVICE_RIGHT, type ProjectSettings, type Result } from '../commands.ts'
import type { Context, Lan, Vm } from '../context.ts'
import { isUnreachable, withEngine } from '../guest/engine-access.ts'
import {
  findVm,
  halfRemoved,
  isGuestOf,
  isRefloored,
  isReplugged,
  isRetargeted,
  newVmOf,
} from '../guest/vm.ts'
import { portsWithSite, surveySite } from '../https/sites.ts'
import { type NetworksSurvey, ProjectNetworks } from '../private-networks/membership.ts'
import { type SerialSurvey, surveySerial } from '../serial/plan.ts'
import { similarWarnings } from './similar-projects.ts'
import type { ProjectRecord } from '../store.ts'
import { admitBeyond, admitLoopback, namespaceLacks, namespaceOfNew } from '../namespace-rights.ts'
import { surveyGrowth, surveyRoom } from './room.ts'
import { type SharesSurvey, surveyShares } from './shares.ts'

/** The host name of a project that has no LAN address. */
export const LOCAL_HOST = 'localhost'
export const UNKNOWN_CHANGES = 'unknown until its engine responds'
export const ENDS_FOLLOWING = 'it stops following its repository, unless you give --follow'

const ENGINE_FAILURES: ReadonlySet<unknown> = new Set([
  'ERR_COMPOSE_ENGINE_REFUSED',
  'ERR_COMPOSE_FAILED',
])

type Deployment = Input<'project.deploy'>
type Planned = Result<'project.plan'>

interface PortsSurvey {
  readonly ports: string[]
  /** True if exactly these ports are already published. */
  readonly isPublished: boolean
  readonly lacksAddress: boolean
  /** Warnings of the ports that become reachable although the file does not list them. */
  readonly opened: string[]
  /** The host that clients use. Undefined if it is known only once the ports are published. */
  readonly host: string | undefined
}

/** Everything about a deploy that is known without querying the engine. */
export interface Plan
  extends PortsSurvey, Pick<Planned, 'settings' | 'hosts' | 'noWayOut' | 'changes' | 'warnings'> {
  readonly lacks: readonly (string | Advised)[]
  readonly costs: Pick<Planned, 'crowded' | 'hashPauseMs' | 'emulationCost' | 'link' | 'siteDelay'>
  readonly vm: Vm | undefined
  readonly lan: Lan
  readonly shares: SharesSurvey
  readonly networks: NetworksSurvey
  readonly serial: SerialSurvey
}

/** Handles the command. It adds what the engine would change to the plan. */
export async function plan(context: Context, input: Deployment, call: Call): Promise<Planned> {
  const { record, plan: found } = await computePlan(context, input, call)
  const { vm, lan, networks, host = '', settings, hosts, lacks, noWayOut, changes } = found
  const isNew = vm === undefined || record.stage === 'new'
  const costs = { ...found.costs, lacksCeiling: willLackCeiling(context, vm, settings) }
  const said = { ...lackFields(lacks), noWayOut, changes, warnings: found.warnings }
  const known = { isNew, settings, hosts, ...said, ...costs }
  if (isNew || lacks.length > 0) return known
  if (vm.state === 'running') {
    call.waitFor(`the engine of ${record.name} to compare the project`)
    try {
      const inside = await withEngine(context, record, (engine) =>
        engine.preview(sourceOf(networks.input, host, lan), call),
      )
      const unfinished = record.stage === 'deployed' ? [] : ['finish the last deploy']
      return {
        ...known,
        changes: [...unfinished, ...changes, ...inside.changes, ...inside.conflicts],
      }
    } catch (error) {
      // The engine of a full guest fails in many ways, and a larger disk is the remedy.
      const isRepaired = isGrown(vm, settings) && ENGINE_FAILURES.has(codeOf(error))
      if (!isUnreachable(error) && !isRepaired) throw error
    }
  }
  return { ...known, changes: [...changes, UNKNOWN_CHANGES] }
}

/** A guest that gets `--survive disk` or `restart` now needs a later format for its ceiling. */
function willLackCeiling(
  context: Context,
  vm: Vm | undefined,
  { survive = 'memory', memoryMebibytes = 0, memoryFloorMebibytes }: ProjectSettings,
): boolean | undefined {
  if (vm && (vm.survive ?? 'memory') === survive) return vm.lacksCeiling
  if (survive === 'memory' || !isElastic({ memoryMebibytes, memoryFloorMebibytes }))
    return undefined
  return !mayWriteFormat(context, 'vm-cold-ceiling', 1) || undefined
}

/** Returns the plan, and the project's record. That of a new project is not stored yet. */
export async function computePlan(
  context: Context,
  input: Deployment,
  call: Call,
): Promise<{ readonly record: ProjectRecord; readonly plan: Plan }> {
  const { name, wishes, defaults } = input
  const record = (await context.records.find(name, call)) ?? newRecord(context, input, call)
  const named = await findVm(context, name, call)
  const vm = isGuestOf(record, named) ? named : undefined
  const disk = vm && settleDisk(vm, wishes)
  const before = vm ? settingsOf(vm, record) : defaults
  const rules = wishes.rules && { rules: changeRules(vm?.rules, wishes.rules, context.members()) }
  const floor = { memoryFloorMebibytes: floorAfterDeploy(vm, input) }
  const settings = { ...before, ...wishes, ...floor, ...rules, ...disk?.settings }
  const lan = await context.call('house.list', {}, call)
  const ports = surveyPorts(input, record, lan)
  admitLoopback({ ...ports, record, lan }, call)
  if (settings.lanDevice) admitBeyond(LAN_DEVICE_RIGHT, call)
  const { model } = sourceOf(input, '')
  const serial = surveySerial(context, { record, model }, call)
  if (!vm) call.waitFor(`hosts to be chosen for ${name}`)
  const ofGuest = vm
    ? {
        ...vm,
        ...(await surveyGrowth(context, { record, vm, settings }, call)),
        hashPauseMs: undefined,
        lacks: input.isConfirmed ? [] : needsConfirmation(name, vm, wishes),
      }
    : await context.call('vm.plan', newVmOf(record, settings), call)
  const { hosts, noWayOut, warnings, crowded, hashPauseMs, emulationCost, link, siteDelay } =
    ofGuest
  const lacks: (string | Advised)[] = [...lacksIn(ofGuest)]
  if (named !== vm) lacks.push(`there is a VM ${name} already: give the project another --name`)
  if (record.isFilling) lacks.push(`the clone or restore of ${name} has not finished`)
  if (record.stage === 'removing') lacks.push(halfRemoved(record))
  lacks.push(...lanDeviceLacks(model, settings.lanDevice), ...serial.lacks)
  const shares = await surveyShares(context, input, { lan, isShared: settings.isShared }, call)
  lacks.push(...shares.lacks, ...namespaceLacks(input, { ...ports, record }, call))
  if (vm) lacks.push(...(await surveyRoom(context, { record, vm, settings }, call)))
  const changes = vm ? changesOf(vm, settings, ports, typedPortsOf(sourceOf(input, ''))) : []
  const site = await surveySite(context, input, lan, call)
  lacks.push(...site.lacks)
  if (vm) changes.push(...site.changes)
  if (lan.range === 'dhcp' && ports.host === undefined)
    changes.push('address: from the DHCP server of the LAN')
  const networks = await new ProjectNetworks(context, record).survey(input, call)
  lacks.push(...networks.lacks)
  changes.push(...networks.changes, ...serial.changes)
  const similar = vm
    ? ports.opened
    : await similarWarnings(context, input, { ...ports, lan, record }, call)
  const overlaps = subnetWarnings(model, lan.subnets ?? [])
  const more = [...similar, ...overlaps, ...networks.warnings, ...(disk?.warnings ?? [])]
  if (record.following) more.push(ENDS_FOLLOWING)
  const said = { changes, warnings: more.length > 0 ? [...more, ...(warnings ?? [])] : warnings }
  const costs = { crowded, hashPauseMs, emulationCost, link, siteDelay }
  const found = { vm, lan, networks, shares, serial, settings, hosts, lacks, noWayOut }
  return { record, plan: { ...ports, ...found, ...said, costs } }
}

/** @throws {UsageError} the name is reserved */
function newRecord(context: Context, input: Deployment, call: Call): ProjectRecord {
  const refusal = whyReserved(input.name)
  if (refusal) throw new UsageError(refusal)
  return { ...createRecord(context, input.name), ...namespaceOfNew(input, call) }
}

export function sourceOf({ name, source }: Deployment, host: string, lan?: Lan): ProjectSource {
  const environment = { ...source.environment, [HOST_VARIABLE]: host }
  // SAFETY: fields that the schema does not check can harm only the caller's own guest.
  return { ...source, name, environment, reservedSubnets: lan?.subnets } as unknown as ProjectSource
}

function settingsOf(vm: Vm, { isShared }: ProjectRecord): ProjectSettings {
  const { survive = 'memory', memoryMebibytes, cpus, backups, diskMebibytes, rules } = vm
  const lan = vm.lanMac !== undefined && { lanDevice: true }
  return { survive, memoryMebibytes, cpus, backups, diskMebibytes, isShared, rules, ...lan }
}

function surveyPorts(input: Deployment, record: ProjectRecord, { range, vms }: Lan): PortsSurvey {
  const { name, source, wishes } = input
  const wanted = portsWithSite(input, wishes.isShared ?? record.isShared)
  const ports = lanPortsOf(wanted, range !== undefined)
  const now = vms.find(({ vm }) => vm === name)
  const isMoved = ports.length > 0 && wishes.isShared === !record.isShared
  const isPublished = !isMoved && ports.toSorted().join() === (now?.ports ?? []).toSorted().join()
  const forLan = wanted.filter(isForLan)
  if (forLan.length === 0 || range === undefined) {
    return { ports, isPublished, opened: [], lacksAddress: forLan.length > 0, host: LOCAL_HOST }
  }
  const named = forLan.find(({ address }) => address !== undefined)?.address
  return {
    ports,
    isPublished,
    opened: newlyOpened(source.ports, now?.ports ?? []),
    lacksAddress: false,
    host: isMoved ? undefined : (named ?? now?.host),
  }
}

function changesOf(
  vm: Vm,
  settings: ProjectSettings,
  { isPublished }: PortsSurvey,
  ports: readonly string[],
): string[] {
  const { memoryMebibytes, cpus, backups: standbyCount, maxDelayMs } = settings
  const rules = describeRules(settings.rules)
  const restarts = 'which restarts all services'
  return [
    vm.convertsTo
      ? 'undo the unfinished change of --survive'
      : vm.state === 'stopped' && 'start its guest',
    vm.isIsolated === true && `give this copy a route out, ${restarts}`,
    memoryMebibytes !== vm.memoryMebibytes && `memory: ${memoryMebibytes} MiB, ${restarts}`,
    memoryMebibytes === vm.memoryMebibytes &&
      isRefloored(vm, settings) &&
      `memory: at least ${settings.memoryFloorMebibytes} MiB stay reserved`,
    cpus !== vm.cpus && `CPUs: ${cpus}, ${restarts}`,
    isReplugged(vm, settings) &&
      `card on the LAN: ${vm.lanMac ? 'removed' : 'added, with a new system'}, ${restarts}`,
    ...diskChanges(vm, settings),
    standbyCount !== vm.backups && `standbys: ${standbyCount}`,
    isRetargeted(vm, settings) && `target delay: ${maxDelayMs ? `${maxDelayMs} ms` : 'auto'}`,
    rules !== describeRules(vm.rules) && `rules: ${rules}; mycelium rebalance applies them`,
    !isPublished && `ports: ${ports.join(', ') || 'none'}`,
  ].filter((line) => line !== false)
}
