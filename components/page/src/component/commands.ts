/** The input and output schemas of the page's commands. */
import { type CommandSpecs, namespaceName, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'

const view = z.lazy(() =>
  z.object({
    isOn: z.boolean(),
    network: z.string(),
    /** The node that has answered, and the names of all nodes by id. */
    node: nodeId,
    names: z.record(z.string(), z.string()),
    /** The URLs that outlive a machine, by address and by name. */
    sharedUrls: z.array(z.string()),
    /** Why there are none, or why they do not work. */
    sharedLack: z.string().optional(),
    sharedRemedy: z.string().optional(),
    /** The URLs of the reachable full nodes, beginning with this one. */
    machines: z.array(z.object({ node: nodeId, urls: z.array(z.string()) })),
    /** The SHA-256 fingerprint of the network's CA. */
    fingerprint: z.string().optional(),
    /** A code for one visit, if the command has created one. */
    code: z.string().optional(),
  }),
)

const CHANGE = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: [],
  silenceMs: 40_000,
} as const
const ADMIN = { ...CHANGE, access: { role: 'admin', on: 'network' }, output: view } as const
const READ = { authority: 'read', where: 'daemon', input: nothing } as const
const SELF = { role: 'read', on: 'self' } as const

export const PAGE_COMMANDS = {
  'page.show': {
    ...READ,
    summary: 'Show the addresses of the web page',
    access: { role: 'read', on: 'anywhere' },
    output: view,
  },
  'page.on': {
    ...ADMIN,
    summary: 'Serve the web page, and print a code for the first visit',
    input: nothing,
  },
  'page.invite': {
    ...ADMIN,
    summary: 'Print a code with which a person chooses a new password',
    auditedFields: ['name'],
    input: z.lazy(() => z.object({ name: namespaceName })),
  },
  'page.off': { ...ADMIN, summary: 'Stop serving the web page', input: nothing },
  'page.passkeys': {
    ...READ,
    summary: 'List your passkeys',
    access: SELF,
    output: z.lazy(() => {
      const passkey = z.object({ id: z.string(), origin: z.string(), addedAtMs: z.int() })
      return z.object({ passkeys: z.array(passkey) })
    }),
  },
  'page.credentials': {
    ...CHANGE,
    summary: 'Change your password, or add or remove a passkey',
    access: SELF,
    auditedFields: ['removePasskey'],
    input: z.lazy(() => {
      // These sizes fit a key of RSA with 2,048 bits, and keep the record of all people small.
      const encoded = z.base64url().max(400)
      const origin = z.string().regex(/^https:\/\/[a-z0-9.-]{1,100}(?::\d{1,5})?$/)
      return z.object({
        /** The current password. */
        password: z.string().max(1_024),
        newPassword: z.string().optional(),
        addPasskey: z.object({ id: encoded, publicKey: encoded, origin }).optional(),
        removePasskey: encoded.optional(),
      })
    }),
    output: nothing,
  },
} as const satisfies CommandSpecs

export type PageView = z.output<typeof view>
