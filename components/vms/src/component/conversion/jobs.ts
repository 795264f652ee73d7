/** Carries out the parts of a conversion that need the files of one of the VM's hosts. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf, ConflictError } from '@mycelium/component'
import { exportDisk, importDisk } from '@mycelium/endophyte'
import type { Clock, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { vmName } from '@mycelium/lan'
import type { Volumes } from '@mycelium/storage/component'
import * as z from 'zod'
import { diskBytesOf } from '../../core/disks/disk-growth.ts'
import { storageId, type VmDefinition, volumeNameOf } from '../definition.ts'
import { diskNameOf, diskOf } from '../disks/disk-folders.ts'
import type { VmStore } from '../store.ts'
import type { VmView } from '../leases/vm-view.ts'

/** The delay before a disk is opened again that a host process or a transfer still has open. */
const LOCKED_RETRY_MS = 250

export const job = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('fetch-image'),
    image: z.object({ name: z.string().max(64), digest: z.string().regex(/^[0-9a-f]{64}$/) }),
  }),
  /** The id is that of the attempt, or of the directory to discard. */
  z.object({ type: z.enum(['export', 'import', 'discard']), vm: vmName, id: storageId }),
])
export type Job = z.output<typeof job>

export interface JobOptions {
  readonly signal: AbortSignal
  readonly onProgress: () => void
}

export interface JobDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly diskFolder: string
  readonly volumes: Pick<Volumes, 'attach'>
  readonly definitions: () => Pick<VmStore, 'find'>
  readonly view: (name: string) => Promise<VmView>
  readonly fetchImage: (image: VmDefinition['image']) => Promise<unknown>
}

/**
 * Runs a job, if the VM's current definition calls for it.
 *
 * @returns false if this host has no complete copy to export
 */
export async function runJob(deps: JobDeps, job: Job, options: JobOptions): Promise<boolean> {
  if (job.type === 'fetch-image') return await deps.fetchImage(job.image).then(() => true)
  const { diskFolder, volumes, view } = deps
  const { signal } = options
  const vm = await deps.definitions().find(job.vm, { signal })
  if (vm === undefined || job.id !== idFor(job.type, vm))
    throw new ConflictError(`the change of ${job.vm} has ended`)
  const folder = join(diskFolder, diskNameOf({ ...vm, folderId: job.id }))
  switch (job.type) {
    case 'discard':
      await rm(folder, { recursive: true, force: true, maxRetries: 3 })
      return true
    case 'export':
      return await exportTo(deps, vm, job.id, options)
    case 'import': {
      await using source = await volumes.attach(volumeNameOf(vm), { wait: true, signal })
      const { epoch } = (await view(vm.name)).view
      await importDisk(source.volume, { folder, sizeBytes: diskBytesOf(vm) }, { ...options, epoch })
      return true
    }
  }
}

/** Returns the id of the storage on which such a job may work now. */
function idFor(
  type: Job['type'],
  { conversion, unusedFolderId }: VmDefinition,
): string | undefined {
  if (type === 'discard') return conversion ? undefined : unusedFolderId
  return conversion?.stage === 'stopped' ? conversion.id : undefined
}

async function exportTo(
  { clock, self, diskFolder, volumes, view }: JobDeps,
  vm: VmDefinition,
  volumeId: string,
  options: JobOptions,
): Promise<boolean> {
  const { signal } = options
  const disk = diskOf(vm, diskFolder)
  const { view: lease, record } = await view(vm.name)
  if (disk === undefined || record === undefined) return false
  const last = { epoch: lease.epoch, record }
  await using target = await volumes.attach(volumeNameOf({ ...vm, volumeId }), {
    wait: true,
    signal,
  })
  for (; ; await pause(LOCKED_RETRY_MS, signal, clock)) {
    signal.throwIfAborted()
    try {
      return await exportDisk(disk, target.volume, { ...options, last, self })
    } catch (error) {
      if (codeOf(error) !== 'ERR_VOLUME_LOCKED') throw error
    }
  }
}
