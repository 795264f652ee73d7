import * as z from 'zod'

/**
 * A VM's name. It must work as a file name and a host name, and fit into a lease's holder name with
 * the node id.
 */
export const vmName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -, the first a letter')
