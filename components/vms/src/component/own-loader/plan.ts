/** Derives the definition and the disk of a VM that boots by its own loader from its image. */
import { UsageError } from '@mycelium/component'
import { type DiskContent, UEFI_AREA_BYTES } from '@mycelium/endophyte'
import { type BootImage, ownLoaderOf } from '@mycelium/images'
import type { CommandInput } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'
import { cleanCloudFields, type CloudFields } from './cloud-init.ts'
import { SHUTDOWN_SECONDS } from '../../schemas/own-loader.ts'

type Image = Pick<BootImage, 'kernelArguments'>

/**
 * Returns the fields that a new VM gets if its image boots by its own loader.
 * @throws {UsageError} an option does not apply to this kind of image
 */
export function planOwnLoader(
  input: CommandInput<'vm.create'>,
  image: Image,
): Pick<
  VmDefinition,
  'firmware' | 'shutdownSeconds' | 'diskBus' | 'networkModel' | 'tpm' | keyof CloudFields
> {
  const { diskBus, networkModel, shutdownSeconds = SHUTDOWN_SECONDS.usual } = input
  const { firmware } = ownLoaderOf(image) ?? {}
  const cloud = cleanCloudFields(input)
  if ((input.tpm || input.secureBoot) && firmware !== 'uefi') {
    const option = input.tpm ? '--tpm' : '--secure-boot'
    throw new UsageError(`${option} needs UEFI: import ${input.image} with --boot uefi`)
  }
  if (firmware === undefined) {
    if (input.cdrom !== undefined)
      throw new UsageError(`${input.image} boots our kernel, and gets no CD: import it with --boot`)
    if (cloud.cloudInit ?? cloud.sshKeys)
      throw new UsageError(
        `${input.image} boots our kernel, and gets no cloud-init data: import it with --boot`,
      )
    if (diskBus !== 'sata' && networkModel !== 'e1000') return {}
    throw new UsageError(
      `${input.image} boots our kernel, which needs virtio: import it with --boot`,
    )
  }
  if (input.systemDisk) throw new UsageError(`${input.image} cannot be a read-only system disk`)
  const devices = { ...(diskBus && { diskBus }), ...(networkModel && { networkModel }) }
  return { firmware, shutdownSeconds, ...devices, ...cloud, ...(input.tpm && { tpm: true }) }
}

/** Returns the least size of a VM's disk for an image's disk, or undefined if that is an ISO. */
export function diskBytesFor(image: Image, fileBytes: number): number | undefined {
  const { firmware, medium } = ownLoaderOf(image) ?? {}
  if (medium === 'cdrom') return undefined
  return fileBytes + (firmware === 'uefi' ? UEFI_AREA_BYTES : 0)
}

/** Returns the files that a new VM's disk is filled with. */
export function diskContentOf({ hasSystemDisk }: VmDefinition, image: BootImage): DiskContent {
  const { firmware, medium } = ownLoaderOf(image) ?? {}
  const imagePath = hasSystemDisk || medium === 'cdrom' ? undefined : image.diskPath
  return {
    ...(imagePath && { imagePath }),
    ...(firmware === 'uefi' && { variablesPath: image.initrdPath }),
  }
}
