/** Plans the TPM, the Secure Boot and the second CD of a new VM. */
import { randomBytes } from 'node:crypto'
import { NotReadyError, UsageError } from '@mycelium/component'
import { ownLoaderOf } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'
import type { CommandInput } from '../commands.ts'
import type { ImageManager, ImageRef } from '../images/image-manager.ts'
import type { NewFormats } from '../placement/new-formats.ts'
import type { OpenedVm } from '../secret.ts'
import type { ExtraImages } from '../images/boot-files.ts'

const TPM_KEY_BYTES = 32

type Wishes = Pick<CommandInput<'vm.create'>, 'tpm' | 'secureBoot' | 'cdrom'>

/** What a clone or a restore takes from its source, and a new VM gets anew. */
export type Extras = ExtraImages & Pick<OpenedVm, 'tpmKey'>

export function wantsExtras({ tpm, secureBoot, cdrom }: Wishes): boolean {
  return tpm === true || secureBoot === true || cdrom !== undefined
}

/** @throws {NotReadyError} a node might take such a VM for deleted, or restore it without them */
export function checkMayHaveExtras({ mayHaveExtras }: NewFormats, wishes: Wishes): void {
  if (mayHaveExtras || !wantsExtras(wishes)) return
  throw new NotReadyError(
    'a VM gets no TPM, Secure Boot or second CD while a node runs an older release, or while an ' +
      'upgrade can be undone',
    { fix: 'update mycelium on all nodes' },
  )
}

/** Returns the image for the second CD. Rejects with `ERR_NODE_USAGE` if that is no ISO. */
export async function findCdrom(
  images: ImageManager,
  { cdrom }: Wishes,
): Promise<ImageRef | undefined> {
  if (cdrom === undefined) return undefined
  const found = await images.findMade(cdrom)
  if (found && ownLoaderOf(found)?.medium === 'cdrom') return found.ref
  throw new UsageError(`--cdrom takes an ISO, which the image ${cdrom} is not`)
}

/** Finds the images, which may download the firmware, and makes the key. */
export async function makeExtras(
  images: ImageManager,
  wishes: Wishes,
  options: AbortOptions,
): Promise<Extras> {
  const cdromImage = await findCdrom(images, wishes)
  return {
    ...(cdromImage && { cdromImage }),
    ...(wishes.secureBoot && { firmwareImage: await images.findSecureFirmware(options) }),
    ...(wishes.tpm && { tpmKey: randomBytes(TPM_KEY_BYTES).toString('base64') }),
  }
}
