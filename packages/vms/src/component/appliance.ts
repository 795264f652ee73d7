/** What VMs have that a component runs, in commands and in definitions alike. */
import * as z from 'zod'

export const port = z
  .int()
  .min(1, 'ports are from 1 to 65535')
  .max(65_535, 'ports are from 1 to 65535')

export function applianceFields() {
  return {
    /** Who made it, and finds it again by that. */
    belongsTo: z.string().min(1).max(128).exactOptional(),
    /** Texts by name, about 1 KB in all, on the kernel's command line: no secrets. */
    bootFiles: z.record(z.string().max(64), z.string().max(2_048)).exactOptional(),
    /** TCP, for daemons alone. With this all other ports are closed, unless they are published. */
    privatePorts: z.array(port).max(16).exactOptional(),
    /** Before its plug is pulled, its guest is asked to shut down and has so long for it. */
    shutdownSeconds: z.int().min(1).max(60).exactOptional(),
  }
}
