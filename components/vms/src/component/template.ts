/** What a clone or a restore needs to know of a VM. Backups store it, so its format must last. */
import { hostOf } from '@mycelium/lan/core'
import * as z from 'zod'
import { VM_COMMANDS } from './commands.ts'
import { extraImage } from './definition.ts'
import type { OpenedVm } from './secret.ts'

export const vmTemplate = z.lazy(() =>
  z.object({
    /** The input of `vm.create` that would make such a VM. Its disk has the size of its source. */
    settings: VM_COMMANDS['vm.create'].input,
    /** Distinguishes the VM from others that have had its name. */
    id: z.string(),
    imageDigest: z.string().regex(/^[0-9a-f]{64}$/),
    /** Its other images, and the key of its TPM's state. No result of a command includes this. */
    extras: z
      .object({ firmwareImage: extraImage, cdromImage: extraImage, tpmKey: z.string() })
      .partial()
      .optional(),
    isStopped: z.boolean(),
    isIsolated: z.boolean(),
    hasDisk: z.boolean(),
  }),
)

/** The settings of a VM, from which another like it can be created. */
export type VmTemplate = z.output<typeof vmTemplate>

export function templateOf(vm: OpenedVm): VmTemplate {
  const { network, image, volume, keepsAccelerator, accelerator, hasSystemDisk } = vm
  const { firmwareImage, cdromImage, tpmKey } = vm
  // The schema drops the fields that are not settings.
  const settings = VM_COMMANDS['vm.create'].input.parse({
    ...vm,
    image: image.name,
    accelerator: keepsAccelerator ? accelerator : undefined,
    network: network !== undefined,
    ...(vm.lanMac && { lanDevice: true }),
    address: network && hostOf(network.address),
    maxDelayMs: vm.survive ? undefined : vm.maxDelayMs,
    encrypt: volume?.isEncrypted,
    systemDisk: hasSystemDisk,
    ...(firmwareImage && { secureBoot: true }),
    ...(cdromImage && { cdrom: cdromImage.name }),
  })
  return {
    ...{
      settings,
      id: vm.id,
      imageDigest: image.digest,
      hasDisk: (vm.disk ?? volume) !== undefined,
    },
    ...((firmwareImage ?? cdromImage ?? tpmKey) && {
      extras: { firmwareImage, cdromImage, tpmKey },
    }),
    isStopped: vm.isStopped && vm.startsAgain !== true,
    isIsolated: vm.isIsolated === true,
  }
}
