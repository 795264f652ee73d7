/** The VM of a project. */
import { codeOf, ConflictError, NotReadyError } from '@mycelium/component'
import { ENGINE_PORT } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { ProjectSettings } from './commands.ts'
import type { Context, NewVm, Vm } from './context.ts'
import type { ProjectRecord } from './store.ts'

/** For a caller who has no opinion: the engine and a few small services. */
const MEMORY_MEBIBYTES = 1_024
/** For services to end, and the disk to be written. */
const SHUTDOWN_SECONDS = 60

export function newVmOf(record: ProjectRecord, settings: ProjectSettings): NewVm {
  return {
    memoryMebibytes: MEMORY_MEBIBYTES,
    ...settings,
    name: record.name,
    belongsTo: ownerOf(record),
    image: 'compose',
    systemDisk: true,
    bootFiles: { 'ca.pem': record.authority },
    privatePorts: [ENGINE_PORT],
    shutdownSeconds: SHUTDOWN_SECONDS,
    restart: 'always',
  }
}

/** The VM of that name, whoever it belongs to. */
export async function findVm(
  { call }: Context,
  name: string,
  options: AbortOptions,
): Promise<Vm | undefined> {
  try {
    return (await call('vm.show', { name }, options)).vm
  } catch (error) {
    if (codeOf(error) !== 'ERR_NODE_USAGE') throw error
    return undefined
  }
}

export function isGuestOf(record: ProjectRecord, vm: Vm | undefined): boolean {
  return vm?.belongsTo === ownerOf(record)
}

export async function findGuest(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): Promise<Vm | undefined> {
  const vm = await findVm(context, record.name, options)
  return isGuestOf(record, vm) ? vm : undefined
}

/** Rejects with what to do if it has none that can be used. */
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

/** @throws {NotReadyError} it is stopped */
export function checkStarted({ name, state }: Vm): void {
  if (state === 'stopped')
    throw new NotReadyError(`${name} is stopped`, { fix: `mycelium start ${name}` })
}

export function halfRemoved({ name }: ProjectRecord): string {
  return `${name} is being removed. To finish that: mycelium rm ${name} --volumes`
}

function ownerOf({ name, id }: ProjectRecord): string {
  return `project ${name} ${id}`
}

/** For `catch`: rejects with the error, and a likely cause if the guest reaches no registry. */
export function explainingFailure(
  context: Context,
  record: ProjectRecord,
  options: AbortOptions,
): (error: unknown) => Promise<never> {
  return async (error) => {
    if (error instanceof Error && codeOf(error) === 'ERR_COMPOSE_FAILED') {
      // The gateways of a new guest open while it boots, so only its present state tells.
      const vm = await findGuest(context, record, options).catch(() => undefined)
      if (vm?.noWayOut !== undefined) error.message += `; ${vm.noWayOut}`
    }
    throw error
  }
}
