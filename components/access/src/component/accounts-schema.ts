import * as z from 'zod'
import type { Accounts } from '../core/accounts.ts'

const grants = z.array(z.string())
const delegations = z.array(z.looseObject({ id: z.string(), purpose: z.string() })).optional()
/** The schemas are loose, so that an update preserves the fields of later versions. */
export const accountsSchema: z.ZodType<Accounts> = z.looseObject({
  version: z.literal(1),
  people: z.array(
    z.looseObject({
      name: z.string(),
      grants,
      delegations,
      password: z.looseObject({ salt: z.string(), hash: z.string() }).optional(),
      devices: z
        .array(z.looseObject({ name: z.string(), publicKey: z.base64(), address: z.ipv4() }))
        .optional(),
      passkeys: z
        .array(
          z.looseObject({
            id: z.string(),
            publicKey: z.string(),
            origin: z.string(),
            addedAtMs: z.int(),
          }),
        )
        .optional(),
    }),
  ),
  keys: z.array(
    z.looseObject({
      name: z.string(),
      kind: z.enum(['invitation', 'login', 'api']),
      hash: z.string(),
      person: z.string().optional(),
      grants: grants.optional(),
      expiresAtMs: z.int().optional(),
      delegations,
    }),
  ),
  renewals: z
    .array(
      z.looseObject({
        kind: z.enum(['login', 'password', 'api']),
        name: z.string(),
        person: z.string().optional(),
        grants: grants.optional(),
        expiresAtMs: z.int().optional(),
      }),
    )
    .optional(),
})
