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

/** The longest time limit of a task on one node. Split longer work into several tasks. */
export const TASK_SECONDS_MAX = 600

/** A worker capability, such as `ffmpeg`, or `ffmpeg@6` for version 6 or later. */
export const taskCapability = z
  .string()
  .regex(/^[a-z0-9][a-z0-9.-]{0,62}(?:@\d{1,9})?$/, 'must be like ffmpeg or ffmpeg@6')
export const taskCapabilities = textList(taskCapability, 64)

/** The schemas of the task commands. */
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
        /** The capabilities that a worker must have to get the task. */
        requires: taskCapabilities.default([]),
        /**
         * How many Byzantine workers to tolerate. 0: no verification, unless a policy asks for it.
         */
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

/** Sends a task command to the daemon. */
export const execute: Client<Commands> = clientOf(TASKS_COMMANDS)
