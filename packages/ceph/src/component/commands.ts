/** The schemas of the daemon's commands for Ceph. */
import { type CommandSpecs, nameOfNode, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'
import { KEY, MONITOR, NAME } from '../core/cluster.ts'

const MONITORS_MAX = 16
const ALLOWED_MAX = 256
/** How long the test of a cluster may take. */
export const TRIAL_MS_MAX = 90_000

/** Returns the fields that say where a cluster is, and who may use it. */
export const clusterFields = () => {
  const name = z.string().regex(NAME, 'must be 1 to 128 letters, digits, _, . and -')
  const monitor = z.string().regex(MONITOR, 'must be HOST or HOST:PORT, with IPv6 in brackets')
  return {
    monitors: z.array(monitor).min(1).max(MONITORS_MAX),
    pool: name,
    user: name,
    /** The nodes that get the key besides full nodes. */
    allow: z.array(nodeId).max(ALLOWED_MAX),
  }
}

export const condition = z.lazy(() =>
  z.object({
    state: z.enum(['healthy', 'degraded', 'waiting', 'unavailable']),
    message: z.string(),
    remedy: z.string().optional(),
  }),
)

const view = z.lazy(() =>
  z.object({
    ...clusterFields(),
    ...condition.unwrap().shape,
    /** The id that the cluster gave itself. */
    fsid: z.string(),
    /** What the monitors report, if this node reaches them. */
    health: z.string().optional(),
    freeBytes: z.number().optional(),
    /** The reachable nodes that have the key and the programs, and what each finds. */
    nodes: z.array(z.object({ node: nodeId, name: nameOfNode, ...condition.unwrap().shape })),
  }),
)

/** The network's Ceph cluster, as commands return it. */
export type CephView = z.output<typeof view>

const WAITS = { where: 'daemon', waitsFor: 'Ceph', silenceMs: 2 * TRIAL_MS_MAX } as const

/** The commands for Ceph that a node serves. */
export const CEPH_COMMANDS = {
  'ceph.add': {
    summary: 'Test and add an existing Ceph cluster, or update its monitors or key',
    ...WAITS,
    authority: 'admin',
    isAudited: true,
    auditedFields: ['monitors', 'pool', 'user', 'allow'],
    input: z.lazy(() =>
      z
        .object({ ...clusterFields(), key: z.string().regex(KEY, 'must be a key of Ceph') })
        .partial({ allow: true }),
    ),
    output: view,
  },
  'ceph.show': {
    summary: "Show the Ceph cluster's health and free space, and the nodes that can use it",
    ...WAITS,
    access: { role: 'read', on: 'network' },
    authority: 'read',
    input: nothing,
    output: view,
  },
  'ceph.remove': {
    summary: 'Remove the Ceph cluster and its key from the network',
    ...WAITS,
    authority: 'admin',
    isAudited: true,
    auditedFields: ['force'],
    input: z.lazy(() => z.object({ force: z.boolean().default(false) })),
    output: nothing,
  },
} as const satisfies CommandSpecs
