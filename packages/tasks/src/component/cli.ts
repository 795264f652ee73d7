import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  integer,
  lazyActions,
  mebibytes,
  plainCommands,
  repeated,
} from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { LIARS_MAX, TASK_API } from '../constants.ts'
import type { CopiedFile } from './cli-files.ts'
import { TASK_MEBIBYTES_MAX, TASK_SECONDS_MAX, taskCapability, TASKS_COMMANDS } from './commands.ts'

const GRANTEE = ['<name>', 'a project, a VM, or pods/NAME for a Kubernetes namespace'] as const

/** Adds `mycelium task`. */
export const addTask: AddCommand = (program, act) => {
  const task = program.command('task').description('Run WebAssembly tasks on other nodes')
  const addRunning = (word: string, description: string) =>
    task
      .command(word)
      .description(description)
      .argument('<module>', 'a WASI program, or a module without imports')
      .argument('[args...]', "the program's arguments; put -- before them")
  const run = addRunning('run', 'Run a WebAssembly module on a node that offers CPU time')
    .option('--input <file>', 'read the task input from this file; - for standard input')
    .option('--result <file>', 'write the output to this file instead of printing it in base64')
  const map = addRunning('map', TASKS_COMMANDS['task.map'].summary)
    .requiredOption('--inputs <dir>', 'run a task for each file in this directory')
    .requiredOption('--results <dir>', 'write each output here, under the name of its input')
  for (const command of [run, map]) {
    command
      .option('--as <path>', 'give the input as this file instead of as standard input')
      .option('--copy <path[:target]>', 'copy a file or directory into it; repeatable', repeated)
      .option('--env <name=value>', 'set a variable; repeatable', repeated)
      .option(
        '--memory <size>',
        'its memory and new files (256m)',
        mebibytes(1, TASK_MEBIBYTES_MAX),
      )
      .option('--namespace <name>', 'count against the limit of this namespace')
      .option('--timeout <seconds>', 'time limit on each node', integer(1, TASK_SECONDS_MAX), 10)
      .option(
        '--requires <list>',
        'capabilities that the node must have, such as ffmpeg@6',
        (list) => list.split(',').map((text) => checkArgument(text.trim(), taskCapability)),
      )
      .option('--verify', 'run on three nodes and require two matching results')
      .option(
        '--liars <count>',
        'tolerate this many Byzantine nodes (f) by running on 2f + 1 nodes',
        integer(1, LIARS_MAX),
      )
    addNodeOptions(command)
  }
  run.action(lazyActions(act, () => import('./cli-run.ts'))('runTask'))
  map.action(lazyActions(act, () => import('./cli-map.ts'))('mapFiles'))
  const add = plainCommands(task, act, TASKS_COMMANDS)
  add('task.grant', {
    arguments: { name: GRANTEE },
    options: [['--namespace <name>', 'count the tasks of pods against this namespace']],
    sentence: (_, { name }) => `${name} may submit tasks at http://${TASK_API.name}.`,
  })
  add('task.revoke', {
    arguments: { name: GRANTEE },
    sentence: (_, { name }) => `${name} may submit no more tasks.`,
  })
  add('task.grants', {
    table: {
      head: ['NAME', 'NAMESPACE OF PODS'],
      rows: ({ grants }) => grants.map(({ name, namespace = '-' }) => [name, namespace]),
      none: toDo('Nobody has a grant', 'mycelium task grant NAME'),
    },
  })
}

/**
 * Reads each `PATH` or `PATH:/TARGET` of `--copy`. Rejects with `ERR_NODE_USAGE` if one cannot be
 * read, or they are too many or too large.
 */
export async function readCopies(
  copies: readonly string[],
  limits: { readonly filesMax: number; readonly bytesMax: number },
): Promise<CopiedFile[]> {
  return await (await import('./cli-files.ts')).readCopies(copies, limits)
}
