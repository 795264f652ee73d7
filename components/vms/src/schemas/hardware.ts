import type { GuestHardware } from '@mycelium/endophyte'
import * as z from 'zod'

/** A QEMU identifier. Commas are excluded because they would begin another option. */
export const hardwareName = z.string().regex(/^[\w.-]{1,64}$/)

export const machineArchitecture = z.enum(['x86_64', 'aarch64'])

/** The virtual hardware that a guest sees on every host. */
export const guestHardware = z.object({
  architecture: machineArchitecture,
  machineType: hardwareName,
  cpuModel: hardwareName,
  cpuMaker: hardwareName.exactOptional(),
  cpuFeatures: z.array(hardwareName).max(64).readonly().exactOptional(),
  hasAcpi: z.boolean().exactOptional(),
  gicVersion: z.literal([2, 3]).exactOptional(),
  deviceVersion: z.literal([1, 2]).exactOptional(),
}) satisfies z.ZodType<GuestHardware>

/** A guest's number of CPUs. */
export const guestCpus = z.int().min(1).max(255)

/**
 * Whether each host boots the guest with its own CPU (ADR 123). The CPU in the definition then
 * matters only to older releases.
 */
export function hasOwnCpu(guest: {
  readonly accelerator: string
  readonly hardware?: GuestHardware | undefined
  readonly survive?: string | undefined
}): boolean {
  const { accelerator, hardware, survive = 'memory' } = guest
  return accelerator === 'kvm' && hardware !== undefined && survive !== 'memory'
}
