/** Schemas and limits for the inputs and outputs of commands. */
import * as z from 'zod'
import { NODE_NAME } from '../core/node-names.ts'
import { LABELS_MAX } from '../core/placement-rules.ts'

/** The node types: two kinds of full node, the light node and the client node. */
export const NODE_TYPES = [
  'sclerotium-dedicated',
  'sclerotium-dynamic',
  'rhizomorph',
  'hypha',
] as const
export type NodeTypeName = (typeof NODE_TYPES)[number]

const NODE_ID = /^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$/
const isNameOrId = (text: string): boolean =>
  NODE_NAME.test(text.toLowerCase()) || NODE_ID.test(text)

/** A node id, as `nodes` shows it. In a command's input, the daemon also takes the node's name. */
export const nodeId = z.string().regex(NODE_ID, 'is not a node id')
export const nodeName = z
  .string()
  .regex(NODE_NAME, 'must be 1 to 63 of a-z, 0-9 and -, start with a letter and not end with -')
/** What a user may type for a node. Use it to check an argument before it is sent. */
export const nodeNameOrId = z.string().refine(isNameOrId, 'is not a node name or id')
/** A label has the form of a name, because rules take either. */
export const nodeLabel = nodeName.clone()
export const nodeLabels = z.array(nodeLabel).max(LABELS_MAX, `at most ${LABELS_MAX}`)
export const ruleTerm = z.string().refine(isNameOrId, 'is not a label, a node name or an id')
/** A `PlacementRules`. In a command's input, the terms may also be the names of nodes. */
export const placementRules = z.lazy(() => {
  const terms = z.array(ruleTerm).max(LABELS_MAX, `at most ${LABELS_MAX}`).optional()
  const sites = z.enum(['one', 'spread', 'default']).optional()
  return z.object({ require: terms, prefer: terms, avoid: terms, sites })
})
/**
 * The field `name` of a result's object that describes a `node`. The daemon fills it in. It is
 * absent if the node has no name.
 */
export const nameOfNode = nodeName.optional()
export const name = z
  .string()
  .min(1, 'must have 1 to 64 characters')
  .max(64, 'must have 1 to 64 characters')
export const namespaceName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -, the first a letter')
export const names = z.array(name).max(16)
export const hex16 = z.string().regex(/^[0-9a-f]{32}$/, 'must be 32 hexadecimal digits')
export const reason = z.enum(['left', 'removed', 'compromised'])
export const unixSeconds = z.int().min(0)

/** What one node knows about a network member. */
export const member = z.lazy(() =>
  z.object({
    node: nodeId,
    name: nameOfNode,
    /** Absent if it has none. */
    labels: nodeLabels.optional(),
    /** Absent for a client node, and in a network with only one site. */
    site: z.string().optional(),
    /** Absent until the member has connected once since this daemon started. */
    nodeType: z.enum(NODE_TYPES).optional(),
    roles: names.optional(),
    isSelf: z.boolean(),
    isAuthority: z.boolean(),
    /** `degraded` means that the member's certificate has expired but it is still connected. */
    state: z.enum(['connected', 'degraded', 'away']),
    /**
     * What the gossip says of a member to which this node has no link. In a large network, one that
     * is `alive` counts as `connected`, because its link is opened on demand.
     */
    gossip: z.enum(['alive', 'away', 'offline']).optional(),
    /** How far the member's drain has come, if it is out of service. */
    drain: z.string().optional(),
    /** True if the member's connection is still open, but it has not answered a check. */
    isSilent: z.boolean().optional(),
    /** True if the member is away, and a compromised node has signed its last known certificate. */
    isLockedOut: z.boolean().optional(),
    rttMs: z.number().optional(),
    /** How far the member's clock is ahead of this node's, if known. */
    clockAheadMs: z.number().optional(),
    /** The trust score of a member that takes part in BFT decisions, from 0 to 1000. */
    trust: z.int().optional(),
    /** True if the member gets no work and no new data. */
    isBarred: z.boolean().optional(),
    /** For a light node that a command or its thresholds have promoted or demoted. */
    promotion: z.object({ isPromoted: z.boolean(), reason: z.string() }).optional(),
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
  name: nameOfNode,
  version: z.string(),
  network: z.string(),
  networkName: z.string(),
  phase: z.string(),
  isReady: z.boolean(),
  /** A summary for people. */
  message: z.string(),
  uptimeMs: z.number(),
  rssBytes: z.number(),
  listening: z.array(z.string()),
  certificateUntil: unixSeconds.optional(),
  members: z.array(member),
  /**
   * Problems that an operator has to fix, whether or not the node is ready. Absent if there are
   * none.
   */
  warnings: z
    .array(
      z.object({
        name: z.string(),
        message: z.string(),
        fix: z.string(),
        /** What it concerns, if several warnings can have its name. */
        subject: z.string().optional(),
        /** True if nothing is broken. */
        isAdvice: z.boolean().optional(),
        /** True if something does not work. */
        isCritical: z.boolean().optional(),
        /** The member that reports this fault of its own machine. */
        node: nodeId.optional(),
      }),
    )
    .optional(),
})

/** A list of `KnownSecret`s. */
export const knownSecrets = z.lazy(() =>
  z.array(
    z.object({
      id: z.string(),
      content: z.string(),
      name: z.string().optional(),
      title: z.string(),
      fix: z.string(),
      nodes: z.array(z.string()),
      lockedOut: z.array(z.string()).optional(),
      isCompromised: z.boolean(),
    }),
  ),
)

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
    /** The number of events that this entry represents. */
    count: z.int().optional(),
  }),
)

export const identity = z.lazy(() =>
  z.object({
    node: nodeId,
    name: nameOfNode,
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
