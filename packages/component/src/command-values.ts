/** Values that go into commands and come out of them: their shapes and bounds. */
import * as z from 'zod'

/** Kinds of nodes. */
export const NODE_TYPES = [
  'sclerotium-dedicated',
  'sclerotium-dynamic',
  'rhizomorph',
  'hypha',
] as const
export type NodeTypeName = (typeof NODE_TYPES)[number]

/** The id of a node, as `nodes` shows it. */
export const nodeId = z.string().regex(/^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/, 'is no node id')
export const name = z
  .string()
  .min(1, 'must have 1 to 64 characters')
  .max(64, 'must have 1 to 64 characters')
export const names = z.array(name).max(16)
export const hex16 = z.string().regex(/^[0-9a-f]{32}$/, 'must be 32 hexadecimal digits')
export const reason = z.enum(['left', 'removed', 'compromised'])
export const unixSeconds = z.int().min(0)

/** What one node knows of a member. */
export const member = z.lazy(() =>
  z.object({
    node: nodeId,
    /** Unknown until it was connected once in the life of this daemon. */
    nodeType: z.enum(NODE_TYPES).optional(),
    roles: names.optional(),
    isSelf: z.boolean(),
    isAuthority: z.boolean(),
    /** `degraded`: its certificate has expired, the connection goes on. */
    state: z.enum(['connected', 'degraded', 'away']),
    rttMs: z.number().optional(),
    /** By how much its clock is ahead of that of this node, if that is known. */
    clockAheadMs: z.number().optional(),
    /** 0 to 1000, of a member that decides. */
    trust: z.int().optional(),
    /** It gets no work and no new data. */
    isBarred: z.boolean().optional(),
    addresses: z.array(z.string()),
    message: z.string(),
  }),
)

export const base64 = z
  .string()
  .max(1_400_000)
  .regex(/^[A-Za-z0-9+/]*={0,2}$/, 'must be base64')
export const status = z.object({
  node: nodeId,
  version: z.string(),
  network: z.string(),
  networkName: z.string(),
  phase: z.string(),
  isReady: z.boolean(),
  /** In words, for people. */
  message: z.string(),
  uptimeMs: z.number(),
  rssBytes: z.number(),
  listening: z.array(z.string()),
  certificateUntil: unixSeconds.optional(),
  members: z.array(member),
  /** What a person has to put right, ready or not. Absent: nothing. */
  warnings: z
    .array(
      z.object({
        name: z.string(),
        message: z.string(),
        fix: z.string(),
        /** The member that reports this fault of its own machine. */
        node: nodeId.optional(),
      }),
    )
    .optional(),
})

export const token = z.object({
  tokenId: hex16,
  expiresAt: unixSeconds,
  nodeType: z.enum(NODE_TYPES),
  roles: names,
  state: z.enum(['open', 'used', 'expired', 'revoked']),
})

export const auditEntry = z.lazy(() =>
  z.object({
    number: z.int(),
    /** Milliseconds since 1970. */
    at: z.int().min(0),
    event: z.string(),
    node: z.string().optional(),
    address: z.string().optional(),
    reason: z.string().optional(),
    detail: z.record(z.string(), z.union([z.string(), z.number()])).optional(),
    /** How many events it stands for. */
    count: z.int().optional(),
  }),
)

export const identity = z.lazy(() =>
  z.object({
    node: nodeId,
    network: z.string().optional(),
    networkName: z.string().optional(),
    nodeType: z.enum(NODE_TYPES).optional(),
    roles: names.optional(),
    certificateUntil: unixSeconds.optional(),
    isAuthority: z.boolean(),
    keyRotations: z.int(),
  }),
)

export const nothing = z.object({})
