import { EXIT_OK, NotReadyError, UsageError } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  checkArgument,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  readBounded,
  writeNewFile,
} from '@mycelium/component/cli'
import { LIARS_MAX } from '../constants.ts'
import { execute, type CommandResult, TASK_SECONDS_MAX, taskCapability } from './commands.ts'

/** The maximum size of a module plus its input, so that both fit in one daemon request. */
const TASK_BYTES_MAX = 700_000
/** How long to wait for the daemon's response, in addition to the task's own time. */
const RESPONSE_MS = 60_000

type Answer = CommandResult<'task.run'>

interface TaskOptions extends NodeOptions {
  readonly input?: string
  readonly result?: string
  readonly timeout: number
  readonly requires?: readonly string[]
  readonly verify?: true
  readonly liars?: number
}

/** Adds `mycelium task run`. */
export const addTask: AddCommand = (program, act) => {
  const task = program.command('task').description('Run WebAssembly tasks on other nodes')
  const run = task
    .command('run')
    .description('Run a WebAssembly module on a node that offers CPU time')
    .argument('<module>', 'WebAssembly file without imports; see the tasks package')
    .option('--input <file>', 'read the task input from this file; - for standard input')
    .option('--result <file>', 'write the output to this file instead of printing it in base64')
    .option('--timeout <seconds>', 'time limit on each node', integer(1, TASK_SECONDS_MAX), 10)
    .option('--requires <list>', 'capabilities that the node must have, such as ffmpeg@6', (list) =>
      list.split(',').map((text) => checkArgument(text.trim(), taskCapability)),
    )
    .option('--verify', 'run on three nodes and require two matching results')
    .option(
      '--liars <count>',
      'tolerate this many Byzantine nodes (f) by running on 2f + 1 nodes',
      integer(1, LIARS_MAX),
    )
  addNodeOptions(run).action(
    act(async (options: TaskOptions, context) => {
      return await runTask(options, context, run.args[0] ?? '')
    }),
  )
}

async function runTask(
  options: TaskOptions,
  context: CommandContext,
  file: string,
): Promise<number> {
  const { input: inputFile, result, timeout: timeoutSeconds, requires = [] } = options
  if (file === '-' && inputFile === '-') {
    throw new UsageError('the module and its input cannot both come from standard input')
  }
  const module = await readBounded({ file, what: 'the module', bytesMax: TASK_BYTES_MAX })
  const bytesMax = TASK_BYTES_MAX - module.byteLength
  const input =
    inputFile === undefined
      ? Buffer.alloc(0)
      : await readBounded({ file: inputFile, what: 'the task input', bytesMax })
  const silenceMs = RESPONSE_MS + 3 * timeoutSeconds * 1_000
  const liarsMax = options.liars ?? (options.verify ? 1 : 0)
  const task = {
    module: module.toString('base64'),
    input: input.toString('base64'),
    timeoutSeconds,
    requires: [...requires],
    liarsMax,
  }
  const init = { paths: pathsOf(options), signal: context.signal, silenceMs }
  const { output, worker, verified } = await into(result, async () => {
    const answer = await execute('task.run', task, init)
    if (liarsMax === 0 || answer.verified !== undefined) return answer
    throw new NotReadyError('the running daemon is too old to verify results', {
      fix: 'restart it with this version',
    })
  })
  const bytes = Buffer.from(output, 'base64')
  const printed = result === undefined ? { worker, output } : { worker, file: result }
  context.result('mycelium.task.run/1', { ...printed, verified }, () => [
    result === undefined ? output : `${bytes.byteLength} bytes by ${worker} in ${result}`,
  ])
  if (verified !== undefined) for (const line of linesOf(verified)) context.note(line)
  return EXIT_OK
}

/** Creates the result file before the task runs, so that an unwritable path wastes no work. */
async function into(file: string | undefined, run: () => Promise<Answer>): Promise<Answer> {
  if (file === undefined) return await run()
  let answer!: Answer
  await writeNewFile(file, async () => {
    answer = await run()
    return Buffer.from(answer.output, 'base64')
  })
  return answer
}

function linesOf({ agreeing, liars, isFinal }: NonNullable<Answer['verified']>): string[] {
  const workers = isFinal ? 'consensus members' : 'nodes'
  return [
    `Verified: ${agreeing.length} ${workers} computed the same result.`,
    ...liars.map((node) => `${node} is Byzantine. This node excludes it for two days.`),
  ]
}
