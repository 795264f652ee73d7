import * as z from 'zod'
import type { CommandSpecs } from '../commands/command-spec.ts'
import { knownSecrets, nothing } from '../commands/command-values.ts'

/** `names` has the names of the nodes that the secrets mention, by id, if any is known. */
const list = z.lazy(() =>
  z.object({ secrets: knownSecrets, names: z.record(z.string(), z.string()).optional() }),
)

export const SECRET_COMMANDS = {
  'secrets.list': {
    summary: 'List the secrets that revoked nodes know',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: list,
  },
  'secrets.accept': {
    summary: 'Keep secrets although revoked nodes know them',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['ids', 'all'],
    input: z.lazy(() =>
      z.object({
        ids: z.array(z.string().max(2_048)).max(64).default([]),
        all: z.boolean().default(false),
      }),
    ),
    /** Those that it has accepted. */
    output: list,
  },
} as const satisfies CommandSpecs
