/** Saves and restores the boot images of VMs, so that a recovery needs no download. */
import { join } from 'node:path'
import { NotReadyError } from '@mycelium/component'
import type { VmTemplate } from '@mycelium/vms'
import { openFileAsVolume } from '../../read-only-volume.ts'
import type { BackupInfo } from '../../types.ts'
import { IMAGE_KEY_PREFIX } from '../constants.ts'
import type { Context, Job } from '../context.ts'
import { type Manifest, parseManifest } from '../manifest.ts'
import { reportProgress } from '../progress.ts'
import type { RepositoryWorker } from '../worker/client.ts'
import type { Run } from './run.ts'

type Part = 'kernel' | 'initrd' | 'disk'

/** Returns what the names of an image's backups begin with. Each of its files has its own. */
export const imageKeyOf = (digest: string): string => `${IMAGE_KEY_PREFIX}${digest.slice(0, 32)}.`

interface ImageRef {
  readonly name: string
  readonly digest: string
}

/** Returns a VM's own image, and those of its firmware and its second CD. */
export function imagesIn({ settings, imageDigest: digest, extras }: VmTemplate): ImageRef[] {
  const all = [{ name: settings.image, digest }, extras?.firmwareImage, extras?.cdromImage]
  return all.filter((one) => one !== undefined)
}

/** Saves those files of a VM's images that the repository lacks. */
export async function saveImages(run: Run, vm: VmTemplate): Promise<void> {
  for (const image of imagesIn(vm)) await saveImage(run, image)
}

async function saveImage(run: Run, ref: ImageRef): Promise<void> {
  const { context, target, worker } = run
  const { backups } = await worker.ask('list', {})
  const image = await context.vmDisks.openImage(ref, run)
  const { kernelPath, initrdPath, diskPath, kernelArguments } = image
  const saveFile = async (part: Part, path: string): Promise<void> => {
    const name = imageKeyOf(ref.digest) + part
    if (backups.some((one) => one.name === name)) return
    await using disk = await openFileAsVolume(path)
    const { sizeBytes, fileBytes } = disk
    const hasDisk = diskPath !== undefined
    const manifest: Manifest<'image'> = {
      version: 1,
      kind: 'image',
      fileBytes,
      kernelArguments,
      hasDisk,
    }
    const onProgress = reportProgress(
      context,
      run,
      `saving the ${part} of the guest system '${ref.name}'`,
    )
    const { bytesPerSecondMax } = target
    const input = {
      name,
      sizeBytes,
      manifest,
      bytesPerSecondMax,
      time: Math.floor(context.clock.unixMs()),
    }
    await worker.transfer('save', input, { disk, onProgress })
  }
  await saveFile('kernel', kernelPath)
  await saveFile('initrd', initrdPath)
  if (diskPath !== undefined) await saveFile('disk', diskPath)
}

interface Source {
  readonly context: Context
  readonly worker: RepositoryWorker
}

interface RestoreJob extends Job {
  /** Whether to read the backups of an image that this node has, as a test does. */
  readonly isVerified: boolean
}

/** Gives this node those images of a VM that it lacks, from the repository. */
export async function restoreImages(
  source: Source,
  vm: VmTemplate,
  job: RestoreJob,
): Promise<void> {
  for (const image of imagesIn(vm)) await restoreImage(source, image, job)
}

async function restoreImage(
  { context, worker }: Source,
  { name: image, digest }: ImageRef,
  { isVerified, ...job }: RestoreJob,
): Promise<void> {
  const { backups } = await worker.ask('list', {})
  const find = (part: Part): BackupInfo => {
    const found = backups.findLast(({ name }) => name === imageKeyOf(digest) + part)
    if (found) return found
    throw new NotReadyError(`the repository lacks the ${part} of the image ${image}`)
  }
  const describe = async (part: Part): Promise<Manifest<'image'>> =>
    parseManifest('image', (await worker.ask('describe', find(part))).manifest)
  if (isVerified) {
    const parts: Part[] = (await describe('kernel')).hasDisk
      ? ['kernel', 'initrd', 'disk']
      : ['kernel', 'initrd']
    for (const part of parts) await worker.transfer('verify', find(part), { onProgress: () => {} })
  }
  const write = async (folder: string) => {
    job.onProgress(`restoring the image ${image}`)
    const restore = async (part: Part): Promise<string> => {
      const [path, { fileBytes }] = [join(folder, part), await describe(part)]
      await worker.ask('restoreFile', { id: find(part).id, path, fileBytes })
      return path
    }
    const { kernelArguments, hasDisk } = await describe('kernel')
    const files = { kernelPath: await restore('kernel'), initrdPath: await restore('initrd') }
    return { ...files, kernelArguments, ...(hasDisk && { diskPath: await restore('disk') }) }
  }
  await context.vmDisks.addImage(digest, write, job)
}
