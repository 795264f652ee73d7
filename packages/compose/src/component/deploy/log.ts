/** Keeps the output of a deploy on the project's disk. */
import { messageOf } from '@mycelium/interface/errors'
import { within } from '@mycelium/interface/system'
import type { Call } from '../call.ts'
import type { ProjectView } from '../commands.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../guest/engine-access.ts'
import { projectLines } from '../status/project-lines.ts'
import type { ProjectRecord } from '../store.ts'
import type { Change } from './change.ts'
import { errorKindOf } from './failure.ts'

/** How many of the last lines are kept, and how much of each. */
const LINES_MAX = 1_000
const LINE_LENGTH_MAX = 1_000
const SAVE_MS_MAX = 60_000

/** Runs `work`, and stores its progress and its outcome. A failure to store them is ignored. */
export async function keepingLog<Result extends { readonly project: ProjectView }>(
  change: Change,
  call: Call,
  work: (call: Call) => Promise<Result>,
): Promise<Result> {
  const lines: string[] = []
  const save = (last: readonly string[]) =>
    saveLog(change.context, change.record, [...lines, ...last], call)
  const onProgress = (line: string): void => {
    if (lines.push(line.slice(0, LINE_LENGTH_MAX)) > LINES_MAX) lines.shift()
    call.onProgress(line)
  }
  try {
    const result = await work({ ...call, onProgress })
    await save(projectLines(result.project))
    return result
  } catch (error) {
    if (errorKindOf(error, call) !== 'interruption')
      await save(`error: ${messageOf(error)}`.split('\n'))
    throw error
  }
}

/** Replaces the stored output with the last of these lines. A failure to store them is ignored. */
export async function saveLog(
  context: Context,
  record: ProjectRecord,
  all: readonly string[],
  call: Call,
): Promise<void> {
  const lines = all.slice(-LINES_MAX).map((line) => line.slice(0, LINE_LENGTH_MAX))
  const log = { lines, endedAt: context.clock.unixMs() }
  call.waitFor(`the guest of ${record.name} to store the log`)
  await within(SAVE_MS_MAX, call.signal, (signal) =>
    withEngine(context, record, (engine) => engine.saveDocument('deploy-log', log, { signal })),
  ).catch(() => {})
}
