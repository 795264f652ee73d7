import {
  base64,
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  namespaceName,
  nodeId,
  nothing,
  type ResultOf,
  textList,
} from '@mycelium/component'
import * as z from 'zod'
import {
  ARGUMENT_BYTES_MAX,
  ARGUMENTS_MAX,
  BLOB_BYTES_MAX,
  FILES_MAX,
  LIARS_MAX,
  PATH_BYTES_MAX,
} from '../constants.ts'

/** The longest time limit of a task on one node. Split longer work into several tasks. */
export const TASK_SECONDS_MAX = 600
/** The most memory of a WASI task. */
export const TASK_MEBIBYTES_MAX = 2_048

/** A worker capability, such as `ffmpeg`, or `ffmpeg@6` for version 6 or later. */
export const taskCapability = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,62}(?:@\d{1,9})?$/, 'must be like ffmpeg or ffmpeg@6')
export const taskCapabilities = textList(taskCapability, 64)

const limits = () => ({
  timeoutSeconds: z.int().min(1).max(TASK_SECONDS_MAX).default(10),
  /** The capabilities that a worker must have to get the task. */
  requires: taskCapabilities.default([]),
  /** How many Byzantine workers to tolerate. 0: no verification, unless a policy asks for it. */
  liarsMax: z.int().min(0).max(LIARS_MAX).default(0),
})

const textOf = (bytesMax: number) =>
  z
    .string()
    .refine(
      (text) => Buffer.byteLength(text) <= bytesMax && !text.includes('\0'),
      `must have at most ${bytesMax} bytes, and no NUL`,
    )

/** The absolute path of a file in a task. */
export const taskPath = z.lazy(() => textOf(PATH_BYTES_MAX).startsWith('/', 'must begin with /'))

/** Returns the schema of what all tasks of one request by hash have in common. */
export const taskSettings = () =>
  z.object({
    ...limits(),
    args: z.array(textOf(ARGUMENT_BYTES_MAX)).max(ARGUMENTS_MAX).default([]),
    env: z
      .array(textOf(ARGUMENT_BYTES_MAX).regex(/^[^=]+=/, 'must be NAME=VALUE'))
      .max(ARGUMENTS_MAX)
      .default([]),
    /** The file that has the input. Without it, that is the standard input. */
    inputPath: taskPath.optional(),
    /** The limit of the program's memory and the files that it adds. */
    memoryMebibytes: z.int().min(1).max(TASK_MEBIBYTES_MAX).default(256),
  })
export type TaskSettings = z.output<ReturnType<typeof taskSettings>>

export const blobSize = z.lazy(() => z.int().min(0).max(BLOB_BYTES_MAX))

/** A project or VM, or `pods/NAME` for the pods of a Kubernetes namespace. */
const grantee = z.lazy(() =>
  z.string().regex(/^(?:pods\/)?[a-z0-9][a-z0-9-]{0,62}$/, 'must be a project, a VM or pods/NAME'),
)
const GRANTING = {
  authority: 'admin',
  where: 'daemon',
  access: { role: 'admin', on: 'network' },
  isAudited: true,
  output: nothing,
} as const

/** The schemas of the task commands. */
export const TASKS_COMMANDS = {
  'task.run': {
    summary: 'Run a WebAssembly module on a node that offers CPU time',
    authority: 'operate',
    where: 'daemon',
    input: z.lazy(() => z.object({ module: base64, input: base64, ...limits() })),
    output: z.lazy(() =>
      z.object({
        output: z.string(),
        worker: nodeId,
        verified: z
          .object({ agreeing: z.array(nodeId), liars: z.array(nodeId), isFinal: z.boolean() })
          .optional(),
      }),
    ),
  },
  'task.map': {
    summary: 'Run a WebAssembly module once for each of many inputs',
    authority: 'operate',
    where: 'daemon',
    isStreamed: true,
    input: z.lazy(() =>
      taskSettings().extend({
        /** The namespace against whose limit the tasks count. */
        namespace: namespaceName.optional(),
        moduleBytes: blobSize,
        files: z.array(z.object({ path: taskPath, sizeBytes: blobSize })).max(FILES_MAX),
      }),
    ),
    output: nothing,
  },
  'task.grant': {
    ...GRANTING,
    summary: 'Let a project, a VM or the pods of a Kubernetes namespace submit tasks',
    auditedFields: ['name', 'namespace'],
    input: z.lazy(() => z.object({ name: grantee, namespace: namespaceName.optional() })),
  },
  'task.revoke': {
    ...GRANTING,
    summary: 'Withdraw a grant, and end its running tasks',
    auditedFields: ['name'],
    input: z.lazy(() => z.object({ name: grantee })),
  },
  'task.grants': {
    summary: 'List who may submit tasks',
    authority: 'read',
    where: 'daemon',
    access: { role: 'read', on: 'network' },
    input: nothing,
    output: z.lazy(() =>
      z.object({
        grants: z.array(z.object({ name: z.string(), namespace: z.string().optional() })),
      }),
    ),
  },
} as const satisfies CommandSpecs

type Commands = typeof TASKS_COMMANDS
export type CommandInput<Name extends keyof Commands> = InputOf<Commands[Name]>
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

/** Sends a task command to the daemon. */
export const execute: Client<Commands> = clientOf(TASKS_COMMANDS)
