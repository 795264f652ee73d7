import * as z from 'zod'
import type { CommandSpecs, ResultOf } from './command-spec.ts'
import {
  auditEntry,
  hex16,
  identity,
  knownSecrets,
  member,
  name,
  names,
  NODE_TYPES,
  nodeId,
  nothing,
  reason,
  status,
  token,
  unixSeconds,
} from './command-values.ts'

/** What the network may have lost with a member. `isLossUnknown` means that the check timed out. */
const losses = z.lazy(() =>
  z.object({ lost: z.array(z.string()).optional(), isLossUnknown: z.boolean().optional() }),
)

/** The commands that every node has, whatever its components. */
export const NODE_COMMANDS = {
  init: {
    summary: 'Create a network with this node as its first member',
    authority: 'admin',
    where: 'offline',
    isAudited: true,
    auditedFields: ['name', 'nodeType', 'authorityThreshold'],
    input: z.lazy(() =>
      z.object({
        name,
        nodeType: z.enum(NODE_TYPES).default('sclerotium-dedicated'),
        authorityThreshold: z.int().min(1).max(16).default(1),
      }),
    ),
    output: identity,
  },
  'token.create': {
    summary: 'Create a single-use join token',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'either',
    isAudited: true,
    auditedFields: ['nodeType', 'roles', 'ttlSeconds'],
    input: z.lazy(() =>
      z.object({
        ttlSeconds: z.int().min(1).max(31_536_000).default(3_600),
        nodeType: z.enum(NODE_TYPES).default('sclerotium-dedicated'),
        roles: names.default([]),
        addresses: z.array(z.string().max(256)).max(16).default([]),
      }),
    ),
    output: z.lazy(() => z.object({ token: z.string(), tokenId: hex16, expiresAt: unixSeconds })),
  },
  'token.list': {
    summary: "List this node's join tokens",
    access: { role: 'admin', on: 'network' },
    authority: 'read',
    where: 'either',
    input: nothing,
    output: z.lazy(() => z.object({ tokens: z.array(token) })),
  },
  'token.revoke': {
    summary: 'Revoke an unused join token',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'either',
    isAudited: true,
    auditedFields: ['tokenId'],
    input: z.object({ tokenId: hex16 }),
    output: nothing,
  },
  'code.create': {
    summary: 'Create a short join code for a machine on the LAN',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['nodeType', 'roles'],
    input: z.lazy(() =>
      z.object({
        nodeType: z.enum(NODE_TYPES).default('sclerotium-dedicated'),
        roles: names.default([]),
      }),
    ),
    /** `isDiscoverable` is false if this node listens only on loopback, so mDNS cannot find it. */
    output: z.lazy(() =>
      z.object({ code: z.string(), expiresAt: unixSeconds, isDiscoverable: z.boolean() }),
    ),
  },
  join: {
    summary: 'Join a network with a token',
    authority: 'admin',
    where: 'offline',
    isAudited: true,
    auditedFields: [],
    waitsFor: 'a member of the network to answer',
    input: z.lazy(() => z.object({ token: z.string().max(4_096) })),
    output: identity,
  },
  rejoin: {
    summary: 'Readmit this node, keeping its ID and data',
    authority: 'admin',
    where: 'either',
    isAudited: true,
    auditedFields: [],
    waitsFor: 'a member of the network to answer',
    // The node dials each address in the token, up to three times.
    silenceMs: 240_000,
    input: z.lazy(() => z.object({ token: z.string().max(4_096) })),
    output: identity,
  },
  status: {
    summary: 'Show node and network status',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    waitsFor: 'the status of the node',
    input: nothing,
    output: status,
  },
  nodes: {
    summary: 'List the nodes of the network',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ members: z.array(member) })),
  },
  revoke: {
    summary: 'Remove a node from the network',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['node', 'reason'],
    input: z.lazy(() => z.object({ node: nodeId, reason: reason.default('removed') })),
    /** `secrets` are those that the node knows, and that are still in use. */
    output: z.lazy(() => losses.unwrap().extend({ secrets: knownSecrets.optional() })),
  },
  leave: {
    summary: 'Remove this node from the network',
    authority: 'admin',
    where: 'either',
    isAudited: true,
    auditedFields: ['force'],
    waitsFor: 'the other members to take over from this node',
    // The node contacts the authorities one after another.
    silenceMs: 120_000,
    input: z.lazy(() => z.object({ force: z.boolean().optional() })),
    output: losses,
  },
  'identity.show': {
    summary: "Show this node's identity",
    authority: 'read',
    where: 'either',
    input: nothing,
    output: identity,
  },
  'identity.rotate': {
    summary: "Rotate this node's certificate or key, or a network key",
    authority: 'admin',
    where: 'either',
    isAudited: true,
    auditedFields: ['what', 'force'],
    waitsFor: 'the authorities',
    silenceMs: 120_000,
    input: z.lazy(() =>
      z.object({
        what: z
          .enum(['certificate', 'node-key', 'network-key', 'isolation-key'])
          .default('certificate'),
        force: z.boolean().optional(),
      }),
    ),
    /** `nextNode` is this node's id after its next start. */
    output: z.lazy(() => identity.unwrap().extend({ nextNode: nodeId.optional() })),
  },
  'identity.backup': {
    summary: "Export this node's identity, encrypted with a passphrase",
    authority: 'admin',
    where: 'either',
    isAudited: true,
    auditedFields: [],
    input: z.lazy(() =>
      z.object({ passphrase: z.string().min(8, 'must have 8 characters or more').max(1_024) }),
    ),
    /** The backup is in Base64. */
    output: z.lazy(() => z.object({ backup: z.string() })),
  },
  'identity.restore': {
    summary: "Restore this node's identity from a backup",
    authority: 'admin',
    where: 'offline',
    input: z.lazy(() => z.object({ passphrase: z.string().min(1).max(1_024), backup: z.string() })),
    output: identity,
  },
  'audit.show': {
    summary: 'Show the latest audit log entries',
    access: { role: 'admin', on: 'network' },
    authority: 'read',
    where: 'either',
    input: z.lazy(() => z.object({ last: z.int().min(1).max(10_000).default(100) })),
    output: z.lazy(() => z.object({ entries: z.array(auditEntry) })),
  },
  'audit.verify': {
    summary: 'Verify that the audit log has not been altered',
    access: { role: 'admin', on: 'network' },
    authority: 'read',
    where: 'either',
    waitsFor: 'the audit log to be read',
    // The whole log is read, however long it is.
    silenceMs: 300_000,
    input: nothing,
    output: z.lazy(() =>
      z.object({
        ok: z.boolean(),
        message: z.string(),
      }),
    ),
  },
  'log.level': {
    summary: "Show or change the daemon's log level",
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['level'],
    input: z.lazy(() =>
      z.object({ level: z.enum(['trace', 'debug', 'info', 'warn', 'error']).optional() }),
    ),
    output: z.lazy(() => z.object({ level: z.string() })),
  },
  'log.show': {
    summary: 'Show the latest log lines',
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ last: z.int().min(1).max(10_000).default(100) })),
    output: z.lazy(() => z.object({ lines: z.array(z.string()) })),
  },
  'config.show': {
    summary: 'Show the effective configuration and the source of each value',
    authority: 'read',
    where: 'either',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        values: z.array(
          z.object({
            key: z.string(),
            value: z.unknown(),
            source: z.string(),
            /** The network's value, if the local one hides it. */
            hides: z.unknown().optional(),
          }),
        ),
      }),
    ),
  },
} as const satisfies CommandSpecs

export type NodeCommands = typeof NODE_COMMANDS
/** The output of `status`, without the fields that components add. */
export type NodeStatus = ResultOf<NodeCommands['status']>
export type MemberStatus = NodeStatus['members'][number]
