import { type Handlers, NotReadyError } from '@mycelium/component'
import type { AbortOptions, BulkChannel, NodeId } from '@mycelium/interface'
import { LIARS_MAX } from '../constants.ts'
import { TaskTooFewError } from '../errors.ts'
import type { TaskResult } from '../result-verifier.ts'
import { createTaskDispatcher } from '../task-dispatcher.ts'
import { loadTaskModule } from '../task-module.ts'
import type { CommandInput, CommandResult, TASKS_COMMANDS } from './commands.ts'
import { capabilityOf, PREFIX, type TaskManager, TASKS_SERVICE, VERIFIES } from './task-manager.ts'

/** The maximum number of candidate workers for one task. More would not make it faster. */
const WORKERS_MAX = 16
/** The maximum number of candidates from which a verified task's workers are drawn. */
const DRAWN_FROM_MAX = 64
/** The timeout for opening a channel to a worker. Slower workers are left out. */
const OPEN_MS_MAX = 5_000
/** A task's deadline as a multiple of its timeout. It restarts if its worker is lost. */
const DEADLINE_FACTOR = 3
/** The extra time for a verified task, on whose result a BFT group may have to decide. */
const JUDGING_MS = 30_000

/** Returns the handler of the command that runs a task on other nodes. */
export function taskHandlers(tasks: TaskManager): Handlers<typeof TASKS_COMMANDS> {
  return { 'task.run': (input, options) => runTask(tasks, input, options) }
}

/** Runs one task. Rejects like `TaskDispatcher.run`, or with `ERR_NODE_NOT_READY`. */
async function runTask(
  tasks: TaskManager,
  input: CommandInput<'task.run'>,
  options: AbortOptions,
): Promise<CommandResult<'task.run'>> {
  const module = loadTaskModule(Buffer.from(input.module, 'base64'))
  const { clock, trust } = tasks.deps
  const liarsMax = Math.min(
    Math.max(input.liarsMax, Number(trust.policy('tasks.liars') ?? 0)),
    LIARS_MAX,
  )
  const verifier = await tasks.verifierFor(liarsMax)
  await using dispatcher = createTaskDispatcher({ clock, verifier, trust: tasks.trust })
  const { candidates, fix } = findCandidates(tasks, liarsMax > 0)
  for (const channel of await openAll(tasks, candidates)) dispatcher.add(channel)
  if (dispatcher.workers.length === 0) {
    throw new NotReadyError('no node offers CPU time', { fix })
  }
  const timeoutMs = input.timeoutSeconds * 1_000
  const deadlineMs = DEADLINE_FACTOR * timeoutMs + (liarsMax > 0 ? JUDGING_MS : 0)
  const requires = input.requires.map(capabilityOf)
  const limits = { ...options, timeoutMs, deadlineMs, requires, waitsForWorkers: false }
  try {
    return describeResult(
      tasks,
      await dispatcher.run(module, Buffer.from(input.input, 'base64'), limits),
    )
  } catch (error) {
    throw error instanceof TaskTooFewError ? new NotReadyError(error.message, { fix }) : error
  } finally {
    await tasks.excluded.save()
  }
}

function describeResult(
  tasks: TaskManager,
  { output, worker, verified }: TaskResult,
): CommandResult<'task.run'> {
  const answer = { output: Buffer.from(output).toString('base64'), worker }
  if (verified === undefined) return answer
  const { agreeing, liars, isFinal } = verified
  for (const node of liars)
    tasks.deps.logger.log('warn', 'a worker is Byzantine', { node, isFinal })
  return { ...answer, verified: { agreeing: [...agreeing], liars: [...liars], isFinal } }
}

/** Returns the candidate workers, trusted ones first, and advice in case they are too few. */
function findCandidates(
  tasks: TaskManager,
  isVerified: boolean,
): { readonly candidates: readonly NodeId[]; readonly fix: string } {
  const reached = tasks.deps.directory.offersOf(TASKS_SERVICE).filter(({ isReached }) => isReached)
  const able = reached.filter(
    ({ details }) => !isVerified || details?.['verifies']?.includes(VERIFIES),
  )
  const nodes = new Set(able.map(({ node }) => node))
  const ranks = Object.groupBy(nodes, (node) => tasks.trust.standingOf(node).rank)
  const { trusted = [], unproven = [], barred = [] } = ranks
  const fix =
    'set taskThreads in the configuration of more nodes' +
    (able.length < reached.length ? ', or update those that are too old to verify' : '') +
    (barred.length > 0 ? ` (excluded as Byzantine: ${barred.join(', ')})` : '')
  const countMax = isVerified ? DRAWN_FROM_MAX : WORKERS_MAX
  return { candidates: [...trusted, ...unproven].slice(0, countMax), fix }
}

async function openAll(tasks: TaskManager, nodes: readonly NodeId[]): Promise<BulkChannel[]> {
  const { channels, logger } = tasks.deps
  const signal = AbortSignal.timeout(OPEN_MS_MAX)
  const opened = await Promise.allSettled(
    nodes.map(async (node) => await channels.open(node, `${PREFIX}1`, { signal })),
  )
  return opened.flatMap((one) => {
    if (one.status === 'fulfilled') return one.value
    logger.log('info', 'a worker cannot be reached', { error: String(one.reason) })
    return []
  })
}
