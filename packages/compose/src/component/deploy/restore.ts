/** Creates a project whose disk is filled from a snapshot or a backup. */
import { randomUUID } from 'node:crypto'
import { ConflictError } from '@mycelium/component'
import type { DiskContent, VmTemplate } from '@mycelium/vms'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { findVm, isGuestOf, newVmOf } from '../guest/vm.ts'
import { ProjectNetworks } from '../private-networks/membership.ts'
import { createRecord } from '../project-ca.ts'
import type { ProjectRecord } from '../store.ts'
import { parseDetails, recordFieldsOf } from './deployment.ts'
import { remove } from './remove.ts'

const CLEANUP_MS_MAX = 60_000

/** What a clone or a restore needs to know of a project. Backups store it. */
export interface ProjectTemplate {
  /** Its guest, whose name is that of the project. */
  readonly vm: VmTemplate
  /** What its last deploy has set outside its disk, as in the details of its snapshots. */
  readonly deployment?: unknown
}

/**
 * Creates the project. Unless it is an isolated copy, it leaves a journal entry in the state
 * `publishing`, which the `Resumer` takes up. It replaces or resumes an earlier attempt.
 */
export async function createFrom(
  context: Context,
  { vm, deployment: given }: ProjectTemplate,
  content: DiskContent,
  call: Call,
): Promise<void> {
  const { records, vmDisks } = context
  const { name } = vm.settings
  const fillId = content.resumption?.id
  const found = await records.find(name, call)
  const isResumed =
    found?.isFilling === true &&
    found.stage === 'new' &&
    fillId !== undefined &&
    found.fillId === fillId
  if (found?.isFilling && !isResumed) await remove(context, { name, volumes: true }, call)
  const record = isResumed ? found : await createUnfilled(context, { vm, fillId }, call)
  const { belongsTo = '', bootFiles = {} } = newVmOf(record, {})
  try {
    call.waitFor(undefined)
    const guests = isResumed ? await vmDisks.templates(call) : []
    const settings = { ...vm.settings, belongsTo, bootFiles }
    if (!guests.some((guest) => isGuestOf(record, guest.settings)))
      await vmDisks.createFrom({ ...vm, settings }, content, call)
  } catch (error) {
    if (content.resumption?.isExpectedAfter(error)) throw error
    // If this fails too, the project is listed as unfinished.
    const cleanup = { ...call, signal: AbortSignal.timeout(CLEANUP_MS_MAX) }
    await remove(context, { name, volumes: true }, cleanup).catch(() => {})
    throw error
  }
  const details = parseDetails(given)
  const deployment = details ?? { stage: 'deployed', ports: [] }
  if (!vm.isIsolated) await new ProjectNetworks(context, record).returnTo(deployment.networks, call)
  // A clone must not make its original look like a renamed copy, and its revert publishes no ports.
  const own = vm.isIsolated ? { shape: undefined } : { previous: details?.previous }
  const publishing = { id: randomUUID(), kind: 'publish', details, isRestored: true } as const
  const underway = details && !vm.isIsolated ? publishing : undefined
  const schedule = vm.isIsolated ? undefined : details?.schedule
  const fields = {
    ...recordFieldsOf(deployment),
    ...own,
    ...(schedule && { updates: { schedule } }),
  }
  const filled = { underway, isFilling: undefined, fillId: undefined }
  await records.change(record, () => ({ ...fields, ...filled }), call)
}

async function createUnfilled(
  context: Context,
  { vm, fillId }: { readonly vm: VmTemplate; readonly fillId: string | undefined },
  call: Call,
): Promise<ProjectRecord> {
  const { name, namespace } = vm.settings
  if (await findVm(context, name, call))
    throw new ConflictError(`there is a project or VM ${name} already`)
  const inNamespace = namespace && ({ version: 2, namespace } as const)
  // A copy stays as it was taken, and so does a project whose backup has no schedule.
  const updates = { schedule: { images: 'off', system: 'off' } } as const
  const fresh = { ...createRecord(context, name), ...inNamespace, isFilling: true, fillId, updates }
  const record = await context.records.create(fresh, call)
  if (record.id !== fresh.id) throw new ConflictError(`there is a project ${name} already`)
  return record
}
