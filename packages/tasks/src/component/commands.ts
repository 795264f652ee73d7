import {
  base64,
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  nodeId,
  type ResultOf,
  textList,
} from '@mycelium/component'
import * as z from 'zod'
import { LIARS_MAX } from '../constants.ts'

/** How long a task may take on one node: longer work is better cut into tasks. */
export const TASK_SECONDS_MAX = 600

/** What a worker can do, as `ffmpeg` or `ffmpeg@6`: of that version or a later one. */
export const taskCapability = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,62}(?:@\d{1,9})?$/, 'must be as ffmpeg or ffmpeg@6')
export const taskCapabilities = textList(taskCapability, 64)

/** What a node can be asked to have computed. */
export const TASKS_COMMANDS = {
  'task.run': {
    summary: 'Run a WebAssembly module on a node that offers CPU time',
    authority: 'operate',
    where: 'daemon',
    input: z.lazy(() =>
      z.object({
        module: base64,
        input: base64,
        timeoutSeconds: z.int().min(1).max(TASK_SECONDS_MAX).default(10),
        /** Who cannot do these does not get it. */
        requires: taskCapabilities.default([]),
        /** So many of its workers may lie; 0: it is not verified, unless a policy says so. */
        liarsMax: z.int().min(0).max(LIARS_MAX).default(0),
      }),
    ),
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
} as const satisfies CommandSpecs

type Commands = typeof TASKS_COMMANDS
export type CommandInput<Name extends keyof Commands> = InputOf<Commands[Name]>
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

export const carryOut: Client<Commands> = clientOf(TASKS_COMMANDS)
