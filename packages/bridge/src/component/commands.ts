/** The input and output schemas of the commands for bridges. */
import { grants } from '@mycelium/access/component'
import {
  type CommandSpecs,
  type Handlers,
  nameOfNode,
  nodeId,
  nothing,
  wholeNumber,
} from '@mycelium/component'
import * as z from 'zod'
import { ADDRESSES_MAX, STREAMS_MAX } from '../constants.ts'
import { STORE_COMMANDS, STORE_FIELDS } from './backups/commands.ts'
import { KINDS, LISTED_MAX, TOKEN_SECONDS_DEFAULT, TOKEN_SECONDS_MAX } from './constants.ts'

/** The name of a bridge or an export. Both are labels of a DNS name. */
export const label = z.lazy(() =>
  z
    .string()
    .regex(
      /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
      'must be 1 to 63 of a-z, 0-9 and -, without a - at either end',
    ),
)
const kind = z.lazy(() => z.enum(KINDS))
const address = z.lazy(() => z.string().max(259))
const addresses = z.lazy(() => z.array(address).min(1).max(ADDRESSES_MAX))
const entry = z.lazy(() => z.object({ bridge: label, name: label }))
const texts = z.lazy(() => z.array(z.string()))

const exportView = z.lazy(() =>
  z.object({
    name: z.string(),
    target: z.string(),
    mbit: z.number().optional(),
    streams: z.int().optional(),
    /** It is absent until the first check has ended. */
    isHealthy: z.boolean().optional(),
    /** Why it is not healthy, or not offered. */
    problem: z.string().optional(),
    remedy: z.string().optional(),
  }),
)
const importView = z.lazy(() =>
  z.object({
    name: z.string(),
    projects: texts,
    /** The `NAME:PORT` at which the projects reach it. */
    internal: z.string().optional(),
    listen: z.string().optional(),
    nodes: z.array(z.object({ node: nodeId, name: nameOfNode })),
  }),
)
const bridgeView = z.lazy(() =>
  z.object({
    name: z.string(),
    kind,
    state: z.enum(['invited', 'connected', 'down']),
    /** Why it is down, and what to do. */
    problem: z.string().optional(),
    remedy: z.string().optional(),
    holder: z.object({ node: nodeId, name: nameOfNode }).optional(),
    /** The addresses of the inviting side. Only that side has `port`, at which it listens. */
    addresses: texts,
    port: z.int().optional(),
    /** The `ADDRESS:PORT` on the LAN that moves between full nodes, if there is one. */
    shared: z.string().optional(),
    streams: z.int(),
    exports: z.array(exportView),
    imports: z.array(importView),
    /** What the other side exports. */
    offers: z.array(
      z.object({
        name: z.string(),
        type: z.string(),
        port: z.int().optional(),
        isHealthy: z.boolean(),
        isConnectable: z.boolean(),
      }),
    ),
  }),
)
export type BridgeView = z.output<typeof bridgeView>

const ADMIN = { where: 'daemon', access: { role: 'admin', on: 'network' } } as const
const CHANGE = {
  ...ADMIN,
  authority: 'admin',
  isAudited: true,
  auditedFields: [
    ...['name', 'bridge', 'kind', 'at', 'port', 'replace', 'target', 'as', 'mbit', 'streams'],
    ...['grants', 'projects', 'listen', 'nodes', ...Object.keys(STORE_FIELDS)],
  ],
  // Several of them wait for a holder, or for the other side.
  silenceMs: 90_000,
  output: nothing,
} as const

export const BRIDGE_COMMANDS = {
  'bridge.list': {
    summary: 'List the bridges, with what each side exports',
    where: 'daemon',
    authority: 'read',
    access: { role: 'read', on: 'network' },
    input: nothing,
    output: z.lazy(() => z.object({ bridges: z.array(bridgeView) })),
  },
  'bridge.invite': {
    ...CHANGE,
    summary: 'Create a bridge, and print the single-use token for the other network',
    input: z.lazy(() =>
      z.object({
        name: label,
        at: addresses.optional(),
        port: wholeNumber(1, 65_535).optional(),
        kind: kind.optional(),
        ttlSeconds: wholeNumber(1, TOKEN_SECONDS_MAX).default(TOKEN_SECONDS_DEFAULT),
        replace: z.boolean().default(false),
      }),
    ),
    output: z.lazy(() => z.object({ token: z.string(), expiresAtMs: z.int(), bridge: bridgeView })),
  },
  'bridge.accept': {
    ...CHANGE,
    summary: 'Complete a bridge with the token of the other network',
    waitsFor: 'the other network',
    input: z.lazy(() =>
      z.object({
        name: label,
        token: z.string().max(8_192),
        kind: kind.optional(),
        replace: z.boolean().default(false),
      }),
    ),
    output: bridgeView,
  },
  'bridge.set': {
    ...CHANGE,
    summary: 'Change the kind of a bridge, or the addresses of the inviting side',
    input: z.lazy(() => z.object({ name: label, kind: kind.optional(), at: addresses.optional() })),
  },
  'bridge.remove': {
    ...CHANGE,
    summary: 'Remove a bridge with its keys, and end its connections',
    input: z.lazy(() => z.object({ name: label })),
  },
  'bridge.export': {
    ...CHANGE,
    summary: 'Offer a service to the other network, or change its limits',
    input: z.lazy(() =>
      z.object({
        bridge: label,
        target: z.string().max(128),
        as: label.optional(),
        mbit: wholeNumber(1, 100_000).optional(),
        streams: wholeNumber(1, STREAMS_MAX).optional(),
        grants: grants.optional(),
        ...STORE_FIELDS,
      }),
    ),
    output: exportView,
  },
  'bridge.unexport': {
    ...CHANGE,
    summary: 'Withdraw an export, and end its connections',
    input: entry,
  },
  'bridge.import': {
    ...CHANGE,
    summary: 'Accept an export of the other network, and say who may use it',
    waitsFor: 'the offer of the other network',
    input: z.lazy(() =>
      entry.unwrap().extend({
        projects: z.array(z.string().max(64)).max(LISTED_MAX).default([]),
        port: wholeNumber(1, 65_535).optional(),
        listen: address.optional(),
        nodes: z.array(nodeId).max(LISTED_MAX).default([]),
      }),
    ),
    output: importView,
  },
  'bridge.unimport': {
    ...CHANGE,
    summary: 'Withdraw an import, and end its connections',
    input: entry,
  },
  'bridge.commands': {
    ...ADMIN,
    summary: 'Connect to the command interface of the other network',
    authority: 'admin',
    isStreamed: true,
    isAudited: true,
    auditedFields: ['name'],
    input: z.lazy(() => z.object({ name: label })),
    output: nothing,
  },
  ...STORE_COMMANDS,
} as const satisfies CommandSpecs

export type Commands = typeof BRIDGE_COMMANDS
/** The handlers of the commands `bridge.VERB`. */
export type HandlersOf<Verb extends string> = Pick<
  Handlers<Commands>,
  `bridge.${Verb}` & keyof Commands
>
