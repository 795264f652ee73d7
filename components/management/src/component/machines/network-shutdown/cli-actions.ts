/** What `shutdown` and `resume --all` do on the command line. */
import { setTimeout } from 'node:timers/promises'
import {
  clientOf,
  codeOf,
  EXIT_CONFLICT,
  EXIT_NOT_READY,
  EXIT_OK,
  NODE_COMMANDS,
  NotReadyError,
} from '@mycelium/component'
import { type ActionContext, confirm } from '@mycelium/component/cli'
import { MACHINE_COMMANDS, SHUTDOWN_SECONDS, type ShutdownReport } from '../commands.ts'
import { isMachine } from '../is-machine.ts'

interface Options {
  readonly yes?: true
  /** The time limit of the shutdown, in seconds. */
  readonly timeout?: number
}

const POLL_INTERVAL_MS = 250
/** The time for this machine's daemon to stop, or to come back from a restart. */
const DAEMON_MS_MAX = 15_000
/** The time for the other daemons to notice that this one has started, and to connect. */
const RETURN_MS_MAX = 30_000
const SHUT_DOWN = 'ERR_NODE_SHUT_DOWN'
/** The errors of a daemon that is starting or stopping. */
const PASSING = ['ERR_NODE_NOT_READY', 'ERR_NODE_NOT_RUNNING', 'ERR_NODE_NO_ANSWER']

const call = clientOf(MACHINE_COMMANDS)
const callNode = clientOf(NODE_COMMANDS)

export async function shutdown(options: Options, context: ActionContext): Promise<number> {
  const { timeout: seconds = SHUTDOWN_SECONDS.usual } = options
  const question = 'Stop all guests and daemons of the network?'
  const isAsked = !options.yes && process.stdin.isTTY
  if (isAsked && !(await confirm(question, context, { isRisky: true }))) return EXIT_CONFLICT
  const late = AbortSignal.timeout(seconds * 1_000 + DAEMON_MS_MAX)
  const via = { ...context, signal: AbortSignal.any([context.signal, late]) }
  const begin = (): Promise<ShutdownReport | undefined> =>
    call('machines.shutdown', { seconds }, via).catch(unlessShutDown)
  const report = await repeat(begin, PASSING, AbortSignal.timeout(DAEMON_MS_MAX), context).catch(
    (cause: unknown) => {
      if (!late.aborted) throw cause
      throw new NotReadyError('the shutdown has not ended in time', { cause })
    },
  )
  if (report === undefined) {
    const lines = ['This node is shut down already.']
    context.result('mycelium.shutdown/1', { stopped: [], problems: [] }, () => lines)
    return EXIT_OK
  }
  const hasStopped = async (): Promise<void> => {
    if (await callNode('nodes', {}, via).catch(unlessShutDown)) throw new NotReadyError('it runs')
  }
  await repeat(hasStopped, PASSING, late, context).catch(() => {
    context.signal.throwIfAborted()
    report.problems.push('the daemon of this machine has not stopped in time')
  })
  const isClean = report.problems.length === 0
  for (const problem of report.problems) context.note(`warning: ${problem}`)
  context.result('mycelium.shutdown/1', report, () => [
    `Shut down: ${report.stopped.join(', ')}.${isClean ? ' The power may be cut.' : ''}`,
    context.typed('If the power stays: mycelium resume --all'),
  ])
  return isClean ? EXIT_OK : EXIT_NOT_READY
}

export async function resumeAll(options: Options, context: ActionContext): Promise<number> {
  const limit = (ms: number): AbortSignal =>
    AbortSignal.timeout(options.timeout === undefined ? ms : options.timeout * 1_000)
  // A shutdown that is under way ends first.
  const start = (): Promise<unknown> => call('machines.resume-all', {}, context)
  await repeat(start, [...PASSING, SHUT_DOWN], limit(SHUTDOWN_SECONDS.max * 1_000), context)
  const late = limit(RETURN_MS_MAX)
  for (; ; await setTimeout(POLL_INTERVAL_MS, undefined, { signal: context.signal })) {
    const { members } = await callNode('nodes', {}, context)
    const unreachable = members
      .filter(isMachine)
      .filter(({ state }) => state === 'away')
      .map(({ node }) => node)
    if (unreachable.length > 0 && !late.aborted) continue
    const who = unreachable.length > 0 ? 'This node runs' : 'All nodes run'
    context.result('mycelium.resume-all/1', { unreachable }, () => [
      ...unreachable.map((node) =>
        context.typed(`${node} is unreachable. Start it, or run there: mycelium resume --all`),
      ),
      `${who} again. Guests start by themselves.`,
    ])
    return unreachable.length > 0 ? EXIT_NOT_READY : EXIT_OK
  }
}

function unlessShutDown(error: unknown): undefined {
  if (codeOf(error) !== SHUT_DOWN) throw error
}

/** Repeats a call that fails with one of these codes, until `late` aborts. */
async function repeat<Result>(
  attempt: () => Promise<Result>,
  codes: readonly string[],
  late: AbortSignal,
  { signal }: ActionContext,
): Promise<Result> {
  for (; ; await setTimeout(POLL_INTERVAL_MS, undefined, { signal })) {
    try {
      return await attempt()
    } catch (error) {
      if (late.aborted || !codes.includes(codeOf(error))) throw error
    }
  }
}
