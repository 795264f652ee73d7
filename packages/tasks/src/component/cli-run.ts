/** The action of `mycelium task run`. */
import { existsSync } from 'node:fs'
import {
  EXIT_FAILED,
  EXIT_OK,
  ExistsError,
  NotReadyError,
  RemoteError,
  UsageError,
} from '@mycelium/component'
import { type CommandAction, pathsOf, readBounded, writeNewFile } from '@mycelium/component/cli'
import { BLOB_BYTES_MAX } from '../constants.ts'
import {
  complaintsOf,
  FILES_SUFFIX,
  liarLineOf,
  limitsOf,
  submit,
  type TaskOptions,
  writeFiles,
} from './cli-submit.ts'
import { execute } from './commands.ts'
import type { TaskReport } from './submitter.ts'
import type { Attribution } from './workers.ts'

/** The maximum size of a module plus its input, so that both fit in one daemon request. */
const SMALL_BYTES_MAX = 700_000
/** How long to wait for the daemon's response, in addition to the task's own time. */
const RESPONSE_MS = 60_000

interface RunOptions extends TaskOptions {
  readonly input?: string
  readonly result?: string
}

interface Task {
  readonly module: Buffer
  readonly input: Buffer
  readonly args: readonly string[]
  readonly signal: AbortSignal
}

interface Answer extends Attribution {
  readonly stdout: Buffer
  /** It is absent for a small task without imports. */
  readonly report?: TaskReport
}

export const runTask: CommandAction<RunOptions> = async (
  options,
  context,
  [file = '', ...args],
) => {
  const { input: inputFile, result } = options
  if (file === '-' && inputFile === '-') {
    throw new UsageError('the module and its input cannot both come from standard input')
  }
  const module = await readBounded({ file, what: 'the module', bytesMax: BLOB_BYTES_MAX })
  const input =
    inputFile === undefined
      ? Buffer.alloc(0)
      : await readBounded({ file: inputFile, what: 'the task input', bytesMax: BLOB_BYTES_MAX })
  const task = { module, input, args, signal: context.signal }
  const run = isSmall(task, options) ? runSmall : runByHash
  const { stdout, worker, verified, report } = await into(result, () => run(task, options))
  const output = result === undefined ? stdout.toString('base64') : undefined
  const { exitCode, trap, stderr, files = [] } = report ?? {}
  const exit = report && { exitCode, trap, stderr, files: files.map(({ path }) => path) }
  context.result('mycelium.task.run/1', { worker, output, file: result, verified, ...exit }, () => [
    output ?? `${stdout.byteLength} bytes by ${worker} in ${result}`,
  ])
  const place = result === undefined ? 'give --result to get them' : `see ${result}${FILES_SUFFIX}`
  const notes = [
    ...(report ? complaintsOf(report) : []),
    ...(files.length > 0 ? [`The program wrote files to /out: ${place}`] : []),
    ...(verified ? linesOf(verified) : []),
  ]
  for (const line of notes) context.note(line)
  return exitCode ? EXIT_FAILED : EXIT_OK
}

/** True for a task that daemons and workers of every release can run. */
function isSmall({ module, input, args }: Task, options: RunOptions): boolean {
  const { as, copy, env, memory, namespace } = options
  return (
    module.length + input.length <= SMALL_BYTES_MAX &&
    [args[0], as, copy, env, memory, namespace].every((one) => one === undefined) &&
    !module.includes('wasi_snapshot_preview1')
  )
}

async function runSmall({ module, input, signal }: Task, options: RunOptions): Promise<Answer> {
  const limits = limitsOf(options)
  const task = { module: module.toString('base64'), input: input.toString('base64'), ...limits }
  const silenceMs = RESPONSE_MS + 3 * limits.timeoutSeconds * 1_000
  const init = { paths: pathsOf(options), signal, silenceMs }
  const { output, ...attribution } = await execute('task.run', task, init)
  if (limits.liarsMax === 0 || attribution.verified !== undefined)
    return { ...attribution, stdout: Buffer.from(output, 'base64') }
  throw new NotReadyError('the running daemon is too old to verify results', {
    fix: 'restart it with this version',
  })
}

async function runByHash({ input, ...task }: Task, options: RunOptions): Promise<Answer> {
  const { result } = options
  if (result !== undefined && existsSync(result + FILES_SUFFIX))
    throw new ExistsError(result + FILES_SUFFIX)
  let answer!: Answer
  await submit(options, {
    ...task,
    inputs: [input],
    receive: async (report, outputs) => {
      if ('error' in report)
        throw new RemoteError(report.error, report.error.code === 'ERR_TASKS_LIMIT' ? 400 : 500)
      if (result !== undefined) await writeFiles(result, report, outputs)
      answer = { ...report, report, stdout: outputs[0] ?? Buffer.alloc(0) }
    },
  })
  return answer
}

/** Creates the result file before the task runs, so that an unwritable path wastes no work. */
async function into(file: string | undefined, run: () => Promise<Answer>): Promise<Answer> {
  if (file === undefined) return await run()
  let answer!: Answer
  await writeNewFile(file, async () => (answer = await run()).stdout)
  return answer
}

function linesOf({ agreeing, liars, isFinal }: NonNullable<Answer['verified']>): string[] {
  const workers = isFinal ? 'consensus members' : 'nodes'
  return [
    `Verified: ${agreeing.length} ${workers} computed the same result.`,
    ...liars.map(liarLineOf),
  ]
}
