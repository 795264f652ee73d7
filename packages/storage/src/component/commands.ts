/** The schemas of the daemon's volume commands. */
import {
  type Client,
  clientOf,
  type CommandSpecs,
  nameOfNode,
  nodeId,
  nothing,
  placementRules,
} from '@mycelium/component'
import * as z from 'zod'
import { BLOCK_BYTES, COPIES_MAX, TTL_MS, VOLUME_BYTES_MAX } from '../constants.ts'

export const DATA_CLASSES = ['critical', 'sensitive', 'standard', 'public'] as const
export const ENGINES = ['embedded', 'ceph'] as const
export type EngineName = (typeof ENGINES)[number]
/** The maximum length of a list of nodes. */
const NODES_MAX = 64
/** The command timeout. It allows for the lease of a failed holder to expire first. */
const LEASE_MS = 120_000
/** The timeout of commands that read whole replicas or wait for another user. */
const WEEK_MS = 7 * 86_400_000

export const volumeName = z.lazy(() =>
  z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]{0,51}$/, 'must be 1 to 52 of a-z, 0-9 and -, and not begin with -'),
)
const sizeBytes = z.lazy(() =>
  z.int().min(BLOCK_BYTES).max(VOLUME_BYTES_MAX).multipleOf(BLOCK_BYTES),
)
const named = z.lazy(() => z.object({ name: volumeName }))
const changeable = () => ({
  name: volumeName,
  copies: z.int().min(1).max(COPIES_MAX).optional(),
  /** The nodes that are preferred for replicas. */
  on: z.array(nodeId).max(NODES_MAX).optional(),
  /** The nodes that may use the volume, besides full nodes. */
  allow: z.array(nodeId).max(NODES_MAX).optional(),
  /** The machines that may have replicas. Each list that is given replaces the former one. */
  rules: placementRules.optional(),
})

export const scrubResult = z.lazy(() =>
  z.object({
    repairedBytes: z.int(),
    lostBytes: z.int(),
    /** The ids of the snapshots with damage that no replica could repair. */
    damagedSnapshots: z.array(z.string()).readonly().optional(),
  }),
)
export const waitReason = z.lazy(() => z.enum(['full', 'copies', 'record']))

/** `since`: milliseconds since 1970. `bytes`: an estimate of the data that a replica lacks. */
const behind = z.lazy(() => z.object({ since: z.int(), bytes: z.int() }))

const view = z.lazy(() =>
  z.object({
    name: z.string(),
    /** The id that names the volume's lease and files. */
    id: z.string(),
    sizeBytes: z.int(),
    state: z.enum(['healthy', 'degraded', 'waiting', 'damaged', 'unavailable', 'incomplete']),
    message: z.string(),
    /** The remedy that the message shows. */
    remedy: z.string().optional(),
    /** It is absent for the embedded engine. A volume on Ceph has no `copies`. */
    engine: z.enum(ENGINES).optional(),
    /** The target of an unfinished move between engines. */
    movesTo: z.enum(ENGINES).optional(),
    /** The reachable nodes that can open a volume on Ceph. */
    cephNodes: z.array(nodeId).optional(),
    copiesWanted: z.int(),
    copiesMin: z.int(),
    dataClass: z.enum(DATA_CLASSES),
    isEncrypted: z.boolean(),
    allow: z.array(nodeId),
    rules: placementRules.optional(),
    belongsTo: z.string().optional(),
    usedOn: z.string().optional(),
    /** The node `usedOn` has the lease, and has not opened the volume yet. */
    isOpening: z.boolean().optional(),
    waitsFor: waitReason.optional(),
    /** The data path of the node that has the volume open, or else of this node. */
    dataPath: z.string(),
    /** The result of the last scrub. `at` is in milliseconds since 1970. */
    scrub: z.object({ at: z.int(), ...scrubResult.unwrap().shape }).optional(),
    copies: z.array(
      z.object({
        node: nodeId,
        name: nameOfNode,
        state: z.enum(['in-sync', 'joining', 'stale', 'full', 'failed']),
        isReached: z.boolean(),
        isLeaving: z.boolean(),
        /** The node has checked for the replica's files and not found them. */
        isMissing: z.boolean().optional(),
        /** The node has not confirmed yet that it has the replica's files. */
        isUnchecked: z.boolean().optional(),
        /** The user's node has no direct connection to it, so no replica uses the native path. */
        isIndirect: z.boolean().optional(),
        behind: behind.optional(),
        /** How far a replica that is `joining` has got. */
        percent: z.int().optional(),
      }),
    ),
    /** What it costs that the replicas and their user are in several sites, if they are. */
    siteDelay: z.string().optional(),
    /** Only `volume.create` returns warnings. */
    warnings: z.array(z.string()).optional(),
  }),
)

/** The status of a volume and its replicas, as commands return it. */
export type VolumeView = z.output<typeof view>

const READS = { authority: 'read', where: 'daemon' } as const
const CHANGES = {
  authority: 'operate',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name', 'copies', 'on', 'sizeBytes', 'engine', 'from'],
  silenceMs: LEASE_MS,
} as const

/** The volume commands that a node serves. */
export const VOLUME_COMMANDS = {
  'volume.create': {
    summary: 'Create a volume with replicas on several nodes',
    ...CHANGES,
    input: z.lazy(() =>
      z.object({
        ...changeable(),
        sizeBytes,
        copiesMin: z.int().min(1).max(COPIES_MAX).default(1),
        dataClass: z.enum(DATA_CLASSES).default('standard'),
        encrypt: z.boolean().default(false),
        /** The default is the setting `volumeEngine`. */
        engine: z.enum(ENGINES).optional(),
      }),
    ),
    output: view,
  },
  'volume.list': {
    summary: "List the network's volumes",
    access: { role: 'read', on: 'network' },
    ...READS,
    input: nothing,
    output: z.lazy(() => z.object({ volumes: z.array(view) })),
  },
  'volume.show': {
    summary: 'Show a volume and its replicas',
    access: { role: 'read', on: 'network' },
    ...READS,
    input: named,
    output: view,
  },
  'volume.change': {
    summary: "Change a volume's replicas and which nodes may use it",
    ...CHANGES,
    input: z.lazy(() => z.object(changeable())),
    output: view,
  },
  'volume.change-engine': {
    summary: 'Move a volume to another engine, or resume or cancel such a move',
    ...CHANGES,
    waitsFor: 'the data to be copied',
    silenceMs: WEEK_MS,
    input: z.lazy(() => z.object({ name: volumeName, engine: z.enum(ENGINES) })),
    output: view,
  },
  'volume.resize': {
    summary: 'Grow a volume',
    ...CHANGES,
    input: z.lazy(() => z.object({ name: volumeName, sizeBytes })),
    output: view,
  },
  'volume.scrub': {
    summary: 'Read all replicas of a volume and repair damaged data',
    ...CHANGES,
    waitsFor: 'all replicas to be read and compared',
    silenceMs: WEEK_MS,
    input: named,
    output: scrubResult,
  },
  'volume.accept-loss': {
    summary: 'Continue from a stale replica after the last in-sync one is lost',
    ...CHANGES,
    input: z.lazy(() => z.object({ name: volumeName, from: nodeId.optional() })),
    /** `lost` is absent if an older release recorded the replica, so the amount is unknown. */
    output: z.lazy(() => z.object({ node: nodeId, lost: behind.optional() })),
  },
  'volume.delete': {
    summary: 'Delete a volume and all its data',
    ...CHANGES,
    input: named,
    output: nothing,
  },
  'volume.attach': {
    summary: 'Serve a volume on an NBD socket until the daemon stops or loses the lease',
    ...CHANGES,
    silenceMs: WEEK_MS,
    input: z.lazy(() =>
      z.object({
        name: volumeName,
        ttlMs: z.int().min(100).max(60_000).default(TTL_MS),
        wait: z.boolean().default(false),
        /** The `continuity` of the attachment to resume. */
        resume: z.int().min(0).optional(),
        checkBlank: z.boolean().default(false),
        /** The version of the mount's background process, which resumes the attachment. */
        release: z.string().max(128).optional(),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        uri: z.string(),
        socket: z.string(),
        exportName: z.string(),
        continuity: z.int(),
        sizeBytes: z.int(),
        /** The version of the daemon. */
        version: z.string().optional(),
        /** Whether the volume holds only zeroes. It is set only with `checkBlank`. */
        isBlank: z.boolean().optional(),
      }),
    ),
  },
  'volume.detach': {
    summary: 'Stop serving a volume that volume.attach exposed',
    ...CHANGES,
    input: named,
    output: z.lazy(() => z.object({ wasAttached: z.boolean() })),
  },
} as const satisfies CommandSpecs

/** Sends a volume command to the daemon. */
export const execute: Client<typeof VOLUME_COMMANDS> = clientOf(VOLUME_COMMANDS)
