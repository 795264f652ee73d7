/**
 * The extra fields of appliances, which are VMs that a component owns. Commands and definitions
 * share them.
 */
import { namespaceName } from '@mycelium/component'
import * as z from 'zod'
import { SHUTDOWN_SECONDS } from './own-loader.ts'

export const port = z
  .int()
  .min(1, 'ports are from 1 to 65535')
  .max(65_535, 'ports are from 1 to 65535')

export function applianceFields() {
  return {
    /** A tag by which the owner finds the VM again. */
    belongsTo: z.string().min(1).max(128).exactOptional(),
    /**
     * Named texts, about 1 KB in total. They go on the kernel command line, so they must hold no
     * secrets.
     */
    bootFiles: z.record(z.string().max(64), z.string().max(2_048)).exactOptional(),
    /**
     * TCP ports that only daemons may reach. If set, all other ports are closed unless they are
     * published.
     */
    privatePorts: z.array(port).max(16).exactOptional(),
    /**
     * If it is below the size of the memory, that size is a ceiling: the guest reserves what it
     * needs, but at least this much. It takes effect with a balloon.
     */
    memoryFloorMebibytes: z.int().min(64).max(1_048_576).optional(),
    /** The namespace whose quota it uses. A definition omits `default`. */
    namespace: namespaceName.optional(),
    /** True for the temporary copy of a restore test, which uses no quota. */
    isUncounted: z.boolean().optional(),
    /** How long the guest has to shut down cleanly before it is powered off. */
    shutdownSeconds: z.int().min(1).max(SHUTDOWN_SECONDS.max).exactOptional(),
  }
}
