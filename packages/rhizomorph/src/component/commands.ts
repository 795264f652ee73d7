import {
  type Client,
  clientOf,
  type CommandSpecs,
  nodeId,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'

/** One way to another node over which a channel has no link, although it was tried. */
const failedPath = z.lazy(() =>
  z.object({
    node: nodeId,
    purpose: z.string(),
    name: z.string(),
    /** In a row. */
    failures: z.int(),
    /** What was wrong the last time. */
    why: z.string(),
  }),
)

/** One link of a channel to another node, as it is now. */
const link = z.lazy(() =>
  z.object({
    node: nodeId,
    purpose: z.string(),
    /** Number of its channel in the life of the daemon. */
    channel: z.int(),
    /** Number in its channel. */
    link: z.int(),
    name: z.string(),
    health: z.enum(['healthy', 'degraded']),
    sentBytes: z.int(),
    receivedBytes: z.int(),
    rttMs: z.number().optional(),
    /** What it can carry, as far as was measured. */
    bytesPerSecond: z.number().optional(),
    /** Share of the last parts of messages that had to go again. */
    loss: z.number(),
    /** Of what the channel sends, 0 to 1. */
    share: z.number(),
  }),
)

/** What a node can be asked about its links. */
export const LINKS_COMMANDS = {
  'links.list': {
    summary: 'List channels to other nodes and the links that carry them',
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ node: nodeId.optional() })),
    output: z.lazy(() =>
      z.object({
        /** Where this node takes links. */
        port: z.int().optional(),
        /** Where it takes those inside WebSockets, if it does. */
        webSocketPort: z.int().optional(),
        links: z.array(link),
        failed: z.array(failedPath),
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

export const carryOut: Client<Commands> = clientOf(LINKS_COMMANDS)
