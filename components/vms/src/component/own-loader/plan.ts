/** Derives the definition of a VM that boots by its own loader from its image. */
import { UsageError } from '@mycelium/component'
import { type BootImage, ownLoaderOf } from '@mycelium/images'
import type { CommandInput } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'
import { cleanCloudFields, type CloudFields } from './cloud-init.ts'
import { SHUTDOWN_SECONDS } from '../../schemas/own-loader.ts'

/**
 * Returns the fields that a new VM gets if its image boots by its own loader.
 * @throws {UsageError} an option does not apply to this kind of image
 */
export function planOwnLoader(
  input: CommandInput<'vm.create'>,
  image: Pick<BootImage, 'kernelArguments'>,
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
