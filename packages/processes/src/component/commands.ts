import { type CommandSpecs, nameOfNode, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'
import {
  ARGUMENT_CHARS_MAX,
  ARGUMENTS_MAX,
  COMPUTE_MS_DEFAULT,
  COMPUTE_MS_MAX,
  MEMORY_BYTES_MAX,
  PREPARED_BYTES_MAX,
  PROCESS_NAME,
  REPLICA_COUNT,
  START_FILES_BYTES_MAX,
  START_FILES_MAX,
} from '../constants.ts'

const name = z.lazy(() => z.string().regex(PROCESS_NAME, 'must be 1 to 63 of a-z, 0-9 and -'))
const cpuSeconds = z.lazy(() =>
  z
    .int()
    .min(1)
    .max(COMPUTE_MS_MAX / 1_000),
)
const exit = z.lazy(() => z.object({ code: z.int(), trap: z.string().optional() }).optional())

const processView = z.lazy(() =>
  z.object({
    name: z.string(),
    state: z.enum(['starting', 'running', 'degraded', 'down', 'exited']),
    /** What it survives, or what is wrong. */
    message: z.string(),
    exit,
    /** Where clients connect: on `node`, or without that on every node. */
    listen: z.object({ address: z.string(), node: nodeId.optional(), name: nameOfNode }).optional(),
    pipeTo: z.string().optional(),
    /** True if the process to which its output goes was killed. */
    isPipeBroken: z.boolean(),
    memoryBytes: z.int(),
    memoryBytesMax: z.int(),
    cpuSeconds: z.number(),
    connections: z.int(),
    replicas: z.array(
      z.object({
        node: nodeId,
        name: nameOfNode,
        role: z.enum(['leader', 'follower', 'joining', 'leaving']),
        state: z.enum(['starting', 'ready', 'failed', 'unreachable']),
        /** The number of inputs that its program has taken, and that its snapshot has. */
        position: z.int().optional(),
        snapshotPosition: z.int().optional(),
      }),
    ),
    outvoted: z.array(
      z.object({
        node: nodeId,
        name: nameOfNode,
        atMs: z.int(),
        subject: z.enum(['output', 'state', 'exit']),
      }),
    ),
  }),
)
export type ProcessView = z.output<typeof processView>

const runInput = z.lazy(() => {
  const word = z
    .string()
    .max(ARGUMENT_CHARS_MAX)
    .regex(/^[^\0]*$/, 'must have no NUL')
  const file = z.object({ path: word.startsWith('/'), sizeBytes: z.int().min(0).optional() })
  return z.object({
    name,
    /** The size of the prepared module. */
    moduleBytes: z.int().min(1).max(PREPARED_BYTES_MAX),
    /** An entry without a size is a directory. */
    files: z
      .array(file)
      .max(START_FILES_MAX)
      .refine(
        (files) =>
          files.reduce((sum, one) => sum + (one.sizeBytes ?? 0), 0) <= START_FILES_BYTES_MAX,
        `must have at most ${START_FILES_BYTES_MAX} bytes`,
      )
      .default([]),
    args: z.array(word).max(ARGUMENTS_MAX).default([]),
    env: z
      .array(word.regex(/^[^=]+=/, 'must be NAME=VALUE'))
      .max(ARGUMENTS_MAX)
      .default([]),
    listen: z
      .object({ host: z.string().min(1).max(253), port: z.int().min(0).max(65_535) })
      .optional(),
    isEverywhere: z.boolean().default(false),
    memoryBytesMax: z.int().min(1).max(MEMORY_BYTES_MAX).default(MEMORY_BYTES_MAX),
    cpuSeconds: cpuSeconds.default(COMPUTE_MS_DEFAULT / 1_000),
    nodes: z.array(nodeId).max(REPLICA_COUNT).default([]),
    pipe: z.object({ to: name, closes: z.boolean().default(false) }).optional(),
  })
})

const CHANGE = {
  authority: 'operate',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name'],
} as const
const ADMIN = { role: 'admin', on: 'network' } as const

/**
 * The schemas of the process commands. In the streamed ones the daemon sends `{}` when it wants
 * bytes, and the caller of `attach` sends `{}` after its last. Output comes as bytes, of which the
 * first is 1 for the standard output or 2 for the standard error.
 */
export const PROCESS_COMMANDS = {
  'process.list': {
    summary: "List the network's processes and their replicas",
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ processes: z.array(processView) })),
  },
  /** The caller sends the module and then each file. It is local, because it opens a port. */
  'process.run': {
    ...CHANGE,
    summary: 'Run a WASI program on three nodes',
    isStreamed: true,
    input: runInput,
    output: processView,
  },
  'process.attach': {
    ...CHANGE,
    summary: 'Connect to the standard input and output of a process',
    access: ADMIN,
    isStreamed: true,
    input: z.lazy(() =>
      z.object({ name, atEnd: z.enum(['detach', 'follow', 'close']).default('detach') }),
    ),
    output: z.lazy(() => z.object({ exit })),
  },
  'process.logs': {
    summary: 'Show the latest output of a process',
    access: { role: 'operate', on: 'network' },
    authority: 'read',
    where: 'daemon',
    isStreamed: true,
    input: z.lazy(() => z.object({ name, follows: z.boolean().default(false) })),
    output: nothing,
  },
  'process.pipe': {
    ...CHANGE,
    summary: 'Send the output of a process to the input of another',
    access: ADMIN,
    input: z.lazy(() => z.object({ name, to: name, closes: z.boolean().default(false) })),
    output: nothing,
  },
  'process.move': {
    ...CHANGE,
    summary: 'Move a replica to another node while the process runs',
    access: { role: 'operate', on: 'network' },
    silenceMs: 330_000,
    waitsFor: 'the new replica to catch up',
    input: z.lazy(() => z.object({ name, from: nodeId, to: nodeId.optional() })),
    output: processView,
  },
  'process.change': {
    ...CHANGE,
    summary: 'Change the limit of CPU time of a process',
    access: ADMIN,
    input: z.lazy(() => z.object({ name, cpuSeconds })),
    output: nothing,
  },
  'process.kill': {
    ...CHANGE,
    summary: 'End a process, and delete its memory and files',
    access: ADMIN,
    input: z.lazy(() => z.object({ name })),
    output: nothing,
  },
} as const satisfies CommandSpecs
