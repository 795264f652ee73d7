import type { GuestHardware } from '@mycelium/endophyte'
import * as z from 'zod'

/** QEMU's names; a comma would begin a further option. */
export const hardwareName = z.string().regex(/^[\w.-]{1,64}$/)

export const machineArchitecture = z.enum(['x86_64', 'aarch64'])

/** What a guest finds on whatever host it runs. */
export const guestHardware = z.object({
  architecture: machineArchitecture,
  machineType: hardwareName,
  cpuModel: hardwareName,
  cpuMaker: hardwareName.exactOptional(),
  cpuFeatures: z.array(hardwareName).max(64).readonly().exactOptional(),
  hasAcpi: z.boolean().exactOptional(),
  gicVersion: z.literal([2, 3]).exactOptional(),
}) satisfies z.ZodType<GuestHardware>

/** Processors of a guest. */
export const guestCpus = z.int().min(1).max(255)
