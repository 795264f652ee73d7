/** One machine's part in a shutdown. */
import { execFile } from 'node:child_process'
import { joinProgress, NotReadyError, type ShutdownStep } from '@mycelium/component'
import { unlessAborted } from '@mycelium/interface/system'
import type { MACHINE_COMMANDS, ShutdownReport } from '../commands.ts'
import type { Context } from '../context.ts'
import type { ShutdownRequest, ShutdownResponse } from './peer-rpc.ts'
import { watchReturn } from './watch-return.ts'

/** The time in which the responses leave, and the other machines get their order, before a stop. */
const STOP_DELAY_MS = 500
const RESUME_COMMAND: keyof typeof MACHINE_COMMANDS = 'machines.resume-all'

/** Executes a request that the rule has allowed. */
export async function answer(
  context: Context,
  asked: ShutdownRequest,
  signal: AbortSignal,
): Promise<ShutdownResponse> {
  const { shutdown, halt } = context
  if (halt === undefined) throw new NotReadyError('it is trying a release or settings')
  if (shutdown.isOver) return {}
  if (asked.type === 'stop') stop(context, halt, asked.report)
  else shutdown.advance(asked.type === 'step' ? asked.phase : 'prepare')
  return asked.type === 'step'
    ? await takeStep(context, { ...asked, scope: 'machine' }, signal)
    : {}
}

async function takeStep(
  { workload, shutdown, paths, membership }: Context,
  step: ShutdownStep,
  signal: AbortSignal,
): Promise<ShutdownResponse> {
  const progress = (await workload?.shutDown?.(step, { signal })) ?? joinProgress([])
  if (step.phase !== 'flush' || progress.waits.length > 0) return progress
  shutdown.syncing ??= syncFileSystem(paths.dataFolder)
  const failure = await unlessAborted(shutdown.syncing, signal)
  const problems = failure ? [`the disk of ${membership.node} was not synced: ${failure}`] : []
  return joinProgress([progress, { problems }])
}

/** Syncs only that file system, because a share whose server is off would block a full sync. */
function syncFileSystem(directory: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    execFile('sync', ['--file-system', directory], (error) => resolve(error?.message.trim()))
  })
}

function stop(
  { shutdown, clock, logger, members }: Context,
  halt: NonNullable<Context['halt']>,
  report: ShutdownReport,
): void {
  for (const problem of report.problems) logger.log('warn', 'a shutdown was not clean', { problem })
  shutdown.finish(report)
  const addresses = members()
    .filter(
      ({ node, isSelf, isAuthority }) => isAuthority && !isSelf && report.stopped.includes(node),
    )
    .flatMap((member) => member.addresses)
  const untilResumed = (signal: AbortSignal): Promise<void> => watchReturn(addresses, signal)
  const cancel = clock.schedule(clock.now() + STOP_DELAY_MS, () =>
    halt({ resumeCommand: RESUME_COMMAND, untilResumed }),
  )
  shutdown.stopped.addEventListener('abort', cancel)
}
