/** The input and output schemas of the share commands. */
import { type CommandSpecs, nothing } from '@mycelium/component'
import * as z from 'zod'
import { shareName } from '../schemas/share-name.ts'

/** The key prefix of share records in the shared state. */
export const SHARES_PREFIX = 'placement/shares/'
/** The guest's `mount` splits its options at every comma. */
const credential = z.lazy(() =>
  z.string().regex(/^[^,\p{Cc}]{1,128}$/u, 'must be 1 to 128 characters, without commas'),
)

const share = z.lazy(() =>
  z.object({
    name: z.string(),
    url: z.string(),
    /** The server's IPv4 address, as it was resolved when the share was added. */
    address: z.string(),
    user: z.string().optional(),
    /** A random id that changes when the share is replaced. */
    revision: z.string(),
    /** The projects that use it, each with the host paths for which it stands. */
    usedBy: z.array(z.object({ project: z.string(), paths: z.array(z.string()) })),
  }),
)

const CHANGE = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name'],
} as const

/** The share commands of a node. */
export const SHARE_COMMANDS = {
  'share.list': {
    summary: 'List the shares and the projects that use them',
    access: { role: 'admin', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ shares: z.array(share) })),
  },
  'share.add': {
    ...CHANGE,
    summary: 'Add an NFS or SMB share that projects can mount',
    auditedUrls: ['url'],
    access: { role: 'admin', on: 'network' },
    input: z.lazy(() =>
      z.object({
        name: shareName,
        url: z.string().max(1_024),
        login: z.object({ user: credential, password: credential }).optional(),
        replace: z.boolean().default(false),
      }),
    ),
    output: z.lazy(() => z.object({ share })),
  },
  'share.remove': {
    ...CHANGE,
    summary: 'Forget a share that no project uses; its data stays on the NAS',
    access: { role: 'admin', on: 'network' },
    input: z.lazy(() => z.object({ name: shareName })),
    output: z.lazy(() => z.object({ name: z.string() })),
  },
} as const satisfies CommandSpecs

export type ShareCommands = typeof SHARE_COMMANDS
export type ShareView = z.output<typeof share>
