/** The input and output schemas of the network commands. */
import { type CommandSpecs, namespaceName, nothing } from '@mycelium/component'
import * as z from 'zod'

const named = z.lazy(() =>
  z.object({
    name: z
      .string()
      .regex(/^[A-Za-z\d][\w.-]{0,62}$/, 'must be 1 to 63 letters, digits, _, . and -')
      .regex(/^(?!(?:bridge|default|host|none)$)/, 'is reserved by Docker'),
    namespace: namespaceName.optional(),
  }),
)

const network = z.lazy(() => {
  const service = z.object({
    service: z.string(),
    address: z.string(),
    aliases: z.array(z.string()),
  })
  return z.object({
    name: z.string(),
    namespace: z.string(),
    subnet: z.string(),
    members: z.array(z.object({ project: z.string(), services: z.array(service) })),
  })
})

const CHANGE = {
  access: { role: 'admin', on: 'namespace' },
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name', 'namespace'],
  input: named,
} as const

/** The commands for private networks. */
export const NETWORK_COMMANDS = {
  'network.list': {
    summary: 'List the private networks, their members and addresses',
    access: { role: 'read', on: 'namespace', lists: { field: 'networks', by: 'namespace' } },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ networks: z.array(network) })),
  },
  'network.create': {
    ...CHANGE,
    summary: 'Create a private network that Compose files join as external',
    output: z.lazy(() => z.object({ network })),
  },
  'network.remove': {
    ...CHANGE,
    summary: 'Remove a private network that has no members',
    output: z.lazy(() => z.object({ name: z.string() })),
  },
} as const satisfies CommandSpecs

export type Commands = typeof NETWORK_COMMANDS
export type NetworkView = z.output<typeof network>
