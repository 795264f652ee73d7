/** The input and output schemas of the SSH commands. */
import { type CommandSpecs, namespaceName, nothing } from '@mycelium/component'
import * as z from 'zod'
import { KEY_FILE_BYTES_MAX } from '../constants.ts'

const view = z.lazy(() =>
  z.object({
    isOn: z.boolean(),
    /** The name and the address that outlive a machine, as `HOST:PORT`. */
    shared: z.array(z.string()),
    /** Why there are none, or why they do not work. */
    sharedLack: z.string().optional(),
    /** Where the reachable full nodes listen, beginning with this one. */
    machines: z.array(z.string()),
    /** The host key's fingerprint, and its line for `known_hosts`. */
    fingerprint: z.string().optional(),
    knownHosts: z.string().optional(),
  }),
)
const key = z.lazy(() => z.object({ name: z.string(), fingerprint: z.string() }))

/** The handlers of keys limit all but the admins of the network to their own. */
const ANYONE = { where: 'daemon', access: { role: 'read', on: 'anywhere' } } as const
const READ = { ...ANYONE, authority: 'read', input: nothing } as const
const CHANGE = { ...ANYONE, authority: 'admin', isAudited: true, auditedFields: [] } as const
const SWITCH = {
  ...CHANGE,
  access: { role: 'admin', on: 'network' },
  silenceMs: 40_000,
  input: nothing,
  output: view,
} as const

export const SSH_COMMANDS = {
  'ssh.show': { ...READ, summary: 'Show the SSH addresses and the host key', output: view },
  'ssh.on': { ...SWITCH, summary: 'Serve SSH on all full nodes' },
  'ssh.off': { ...SWITCH, summary: 'Stop serving SSH, and end its sessions' },
  'ssh.list': {
    ...READ,
    summary: 'List SSH keys',
    output: z.lazy(() => z.object({ keys: z.array(key) })),
  },
  'ssh.add': {
    ...CHANGE,
    summary: "Add a person's public key",
    auditedFields: ['person', 'label'],
    input: z.lazy(() =>
      z.object({
        person: namespaceName,
        label: namespaceName.optional(),
        publicKey: z.string().max(KEY_FILE_BYTES_MAX),
      }),
    ),
    output: key,
  },
  'ssh.remove': {
    ...CHANGE,
    summary: 'Remove an SSH key, and end its sessions',
    auditedFields: ['key'],
    /** `key` is a name or a fingerprint. */
    input: z.lazy(() => z.object({ key: z.string().max(128) })),
    output: nothing,
  },
} as const satisfies CommandSpecs

export type SshView = z.output<typeof view>
