/** Defines and looks up the VM (the guest) of a project. */
import { codeOf, ConflictError, NotReadyError } from '@mycelium/component'
import { ENGINE_PORT } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { ProjectSettings } from '../commands.ts'
import type { Context, NewVm, Vm } from '../context.ts'
import type { ProjectRecord } from '../store.ts'

/** The default guest memory, enough for the engine and a few small services. */
const MEMORY_MEBIBYTES = 1_024
/** The time allowed for services to stop and the disk to be flushed. */
const SHUTDOWN_SECONDS = 60

export function newVmOf(record: ProjectRecord, settings: ProjectSettings): NewVm {
  return {
    memoryMebibytes: MEMORY_MEBIBYTES,
    ...settings,
    // It tells a named size from the guess of an earlier release.
    memoryFloorMebibytes:
      settings.memoryFloorMebibytes ?? settings.memoryMebibytes ?? MEMORY_MEBIBYTES,
    name: record.name,
    ...(record.namespace && { namespace: record.namespace }),
    belongsTo: ownerOf(record),
    image: 'compose',
    systemDisk: true,
    bootFiles: { 'ca.pem': record.authority },
    privatePorts: [ENGINE_PORT],
    shutdownSeconds: SHUTDOWN_SECONDS,
    restart: 'always',
  }
}

/** True if the settings give the guest another target delay. */
export function isRetargeted(vm: Vm, { maxDelayMs, survive }: ProjectSettings): boolean {
  if (maxDelayMs === undefined) return false
  // A guest whose memory is not replicated does not show the target that it may still have.
  const isHidden = survive === 'memory' && (vm.survive ?? 'memory') !== 'memory'
  return isHidden || maxDelayMs !== (vm.maxDelayMs ?? 0)
}

/** True if the settings change the floor of a guest that has one. */
export function isRefloored(vm: Vm, { memoryFloorMebibytes }: ProjectSettings): boolean {
  return vm.memoryFloorMebibytes !== undefined && memoryFloorMebibytes !== vm.memoryFloorMebibytes
}

/** True if the settings add or remove the guest's card on the LAN. */
export function isReplugged(vm: Vm, { lanDevice = false }: ProjectSettings): boolean {
  return lanDevice !== (vm.lanMac !== undefined)
}

export interface FindOptions extends AbortOptions {
  /** If true, its hosts are asked how much memory it uses. */
  readonly withUsage?: boolean | undefined
}

/** Returns the VM of that name, whether or not it belongs to a project. */
export async function findVm(
  { call }: Context,
  name: string,
  { withUsage, ...options }: FindOptions,
): Promise<Vm | undefined> {
  try {
    return (await call('vm.show', { name, ...(withUsage && { withUsage }) }, options)).vm
  } catch (error) {
    if (codeOf(error) !== 'ERR_NODE_USAGE') throw error
    return undefined
  }
}

export function isGuestOf(record: ProjectRecord, vm: Pick<Vm, 'belongsTo'> | undefined): boolean {
  return vm?.belongsTo === ownerOf(record)
}

export async function findGuest(
  context: Context,
  record: ProjectRecord,
  options: FindOptions,
): Promise<Vm | undefined> {
  const vm = await findVm(context, record.name, options)
  return isGuestOf(record, vm) ? vm : undefined
}

/** Returns a project's guest. Rejects with advice if it has no usable one. */
export async function guestOf(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<Vm> {
  if (record.stage === 'removing') throw new ConflictError(halfRemoved(record))
  const vm = await findGuest(context, record, options)
  if (vm) return vm
  throw new NotReadyError(`${record.name} has no guest`, { fix: 'deploy it again' })
}

/** @throws {NotReadyError} if the VM is stopped */
export function checkStarted({ name, state, convertsTo }: Vm): void {
  if (state !== 'stopped') return
  if (convertsTo) {
    const message = `${name} stays stopped until its change of --survive is finished or undone`
    throw new NotReadyError(message, { fix: `mycelium ps ${name}` })
  }
  throw new NotReadyError(`${name} is stopped`, { fix: `mycelium start ${name}` })
}

/** Returns the message for a project whose removal has not finished. */
export function halfRemoved({ name }: ProjectRecord): string {
  return `${name} is being removed. To finish that: mycelium rm ${name} --volumes`
}

/** Returns the message for a clone that has no route out yet. */
export function isolatedNote({ name }: Pick<ProjectRecord, 'name'>): string {
  return `${name} is a copy without a route out, until a deploy or mycelium vm connect ${name}`
}

/** Returns the `belongsTo` of a project's guest. */
export function ownerOf({ name, id }: ProjectRecord): string {
  return `project ${name} ${id}`
}
