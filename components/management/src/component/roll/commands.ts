import * as z from 'zod'

/** Returns the schema of the names of the losses that a restart may cause. */
export const acceptedLosses = () =>
  z
    .array(z.string().regex(/^[a-z]{1,32}$/, 'must be the name of a loss'))
    .max(16)
    .default([])
