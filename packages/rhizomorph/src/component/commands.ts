import {
  type Client,
  clientOf,
  type CommandSpecs,
  nodeId,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'

/** A path to another node on which connection attempts have failed. */
const failedPath = z.lazy(() =>
  z.object({
    node: nodeId,
    purpose: z.string(),
    name: z.string(),
    /** The number of consecutive failures. */
    failures: z.int(),
    /** The reason for the last failure. */
    why: z.string(),
  }),
)

/** One link of a channel to another node, as it is now. */
const link = z.lazy(() =>
  z.object({
    node: nodeId,
    purpose: z.string(),
    /** The channel's number, unique until the daemon restarts. */
    channel: z.int(),
    /** The link's number within its channel. */
    link: z.int(),
    name: z.string(),
    health: z.enum(['healthy', 'degraded']),
    sentBytes: z.int(),
    receivedBytes: z.int(),
    rttMs: z.number().optional(),
    /** The measured bandwidth. */
    bytesPerSecond: z.number().optional(),
    /** The fraction of recent fragments that were retransmitted. */
    loss: z.number(),
    /** The link's share of the channel's traffic, 0 to 1. */
    share: z.number(),
  }),
)

const port = z.int().min(1).max(65_535)

/** One new connection to a member's port. Its texts come from that member, and are shown. */
export const portTest = z.object({
  /** The setting that names the port, and the range of all its ports. */
  setting: z.string().regex(/^\w{1,32}$/),
  first: port,
  last: port,
  host: z.string().regex(/^[\w.:%-]{1,255}$/),
  port,
  /** The system's error code, if the connection failed. */
  error: z
    .string()
    .regex(/^\w{1,64}$/)
    .optional(),
})

/** The schemas of the link commands. */
export const LINKS_COMMANDS = {
  'links.list': {
    summary: 'List channels to other nodes and the links that carry them',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ node: nodeId.optional() })),
    output: z.lazy(() =>
      z.object({
        /** The port on which this node accepts links. */
        port: z.int().optional(),
        /** The port on which it accepts WebSocket links, if any. */
        webSocketPort: z.int().optional(),
        links: z.array(link),
        failed: z.array(failedPath),
      }),
    ),
  },
  'links.check': {
    summary: 'Test the ports between this node and the connected members',
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({})),
    output: z.lazy(() =>
      z.object({
        directions: z.array(
          z.object({
            from: nodeId,
            to: nodeId,
            /** Empty if `to` has no address that `from` could dial. */
            tests: z.array(portTest),
            /** Why nothing was tested. */
            failure: z.string().optional(),
          }),
        ),
      }),
    ),
  },
  'bench.net': {
    summary: 'Measure the links to another node',
    authority: 'admin',
    where: 'daemon',
    input: z.lazy(() => z.object({ node: nodeId, seconds: z.int().min(1).max(10).default(2) })),
    output: z.lazy(() =>
      z.object({
        rows: z.array(
          z.object({
            kind: z.enum(['tcp', 'all', 'link']),
            name: z.string(),
            bytesPerSecond: z.number(),
            rttMs: z.number().optional(),
          }),
        ),
      }),
    ),
  },
} as const satisfies CommandSpecs

type Commands = typeof LINKS_COMMANDS
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

/** Sends a link command to the daemon. */
export const execute: Client<Commands> = clientOf(LINKS_COMMANDS)
