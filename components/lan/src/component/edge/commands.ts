/** The input and output schemas of the edge's commands. */
import { type CommandSpecs, nothing } from '@mycelium/component'
import * as z from 'zod'

/** The key of the edge's record in the shared state. */
export const EDGE_KEY = 'config/edge'
/** The name of a node's own copy of that record, in the component's directory. */
export const CACHE_FILE = 'record.json'

const CHANGE = {
  where: 'daemon',
  access: { role: 'admin', on: 'network' },
  authority: 'admin',
  isAudited: true,
} as const

const view = z.lazy(() =>
  z.object({
    address: z.string(),
    /** Why this node is not connected to it. */
    failure: z.string().optional(),
    /** What it forwards to a gateway now. */
    forwards: z.array(z.enum(['names', 'vpn'])),
    /** True if it forwards names, but this node cannot connect to its public port 443. */
    isBlocked: z.boolean().optional(),
    /** True if members can reach this node through it. */
    isRelaying: z.boolean(),
    /** The names of the members that this node reaches only through it. */
    relayed: z.array(z.string()).optional(),
  }),
)
export type EdgeView = z.output<typeof view>

export const EDGE_COMMANDS = {
  'edge.add': {
    ...CHANGE,
    summary: 'Add an edge to the network, and print the token for that machine',
    auditedFields: ['address'],
    input: z.lazy(() => z.object({ address: z.ipv4('must be an IPv4 address') })),
    output: z.lazy(() => z.object({ token: z.string() })),
  },
  'edge.remove': {
    ...CHANGE,
    summary: 'Stop using the edge',
    auditedFields: [],
    input: nothing,
    output: nothing,
  },
  'edge.show': {
    where: 'daemon',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    summary: 'Show the edge, and what it forwards',
    input: nothing,
    output: z.lazy(() => z.object({ edge: view.optional() })),
  },
} as const satisfies CommandSpecs
