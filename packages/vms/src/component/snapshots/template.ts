/** What a clone or a restore needs to know of a VM. Backups store it, so its format must last. */
import { hostOf } from '@mycelium/lan/core'
import * as z from 'zod'
import { VM_COMMANDS } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'

export const vmTemplate = z.lazy(() =>
  z.object({
    /** The input of `vm.create` that would make such a VM. Its disk has the size of its source. */
    settings: VM_COMMANDS['vm.create'].input,
    /** Distinguishes the VM from others that have had its name. */
    id: z.string(),
    imageDigest: z.string().regex(/^[0-9a-f]{64}$/),
    isStopped: z.boolean(),
    isIsolated: z.boolean(),
    hasDisk: z.boolean(),
  }),
)

/** The settings of a VM, from which another like it can be created. */
export type VmTemplate = z.output<typeof vmTemplate>

export function templateOf(vm: VmDefinition): VmTemplate {
  const { network, image, volume, keepsAccelerator, accelerator, hasSystemDisk } = vm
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
  })
  return {
    ...{
      settings,
      id: vm.id,
      imageDigest: image.digest,
      hasDisk: (vm.disk ?? volume) !== undefined,
    },
    isStopped: vm.isStopped && vm.startsAgain !== true,
    isIsolated: vm.isIsolated === true,
  }
}
