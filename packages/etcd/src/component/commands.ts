import { type CommandSpecs, nameOfNode, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'

const client = z.lazy(() =>
  z.object({
    name: z.string().regex(/^[\w.-]{1,64}$/, 'must be 1 to 64 letters, digits, ., _ and -'),
  }),
)

/** The etcd commands of a node. */
export const ETCD_COMMANDS = {
  'etcd.status': {
    summary: "Show the etcd API's addresses, storage use and clients",
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        servers: z.array(z.object({ node: nodeId, name: nameOfNode, urls: z.array(z.string()) })),
        revision: z.int(),
        compactRevision: z.int(),
        /** The size of the key space, including its history. */
        bytes: z.int(),
        clients: z.array(z.string()),
      }),
    ),
  },
  'etcd.admit': {
    summary: 'Issue a client certificate for the etcd API of all nodes',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    silenceMs: 60_000,
    input: client,
    /** The credentials as PEM. The node keeps no copy of `key`. */
    output: z.lazy(() => z.object({ ca: z.string(), cert: z.string(), key: z.string() })),
  },
  'etcd.revoke': {
    summary: "Revoke an etcd client's access and close its connections",
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    silenceMs: 60_000,
    input: client,
    output: nothing,
  },
  'etcd.reset': {
    summary: "Replace the etcd API's CA, and revoke all clients",
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    silenceMs: 60_000,
    input: nothing,
    output: nothing,
  },
} as const satisfies CommandSpecs
