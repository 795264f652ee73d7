import { NotReadyError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { TaskTooFewError } from '../../errors.ts'
import { createTaskDispatcher } from '../../task-dispatcher.ts'
import { loadTaskModule } from '../../task-module.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import { capabilityOf, PREFIX, type TaskManager } from '../task-manager.ts'
import { attributionOf, deadlineMsOf, findCandidates, openWorker } from '../workers.ts'

/** The maximum number of workers that an unverified task asks. More would not make it faster. */
const WORKERS_MAX = 16

/**
 * Runs one small task without imports, as workers of every release do. Rejects like
 * `TaskDispatcher.run`, or with `ERR_NODE_NOT_READY`.
 */
export async function runTask(
  tasks: TaskManager,
  input: CommandInput<'task.run'>,
  options: AbortOptions,
): Promise<CommandResult<'task.run'>> {
  const module = loadTaskModule(Buffer.from(input.module, 'base64'))
  const { clock } = tasks.deps
  const liarsMax = tasks.liarsMaxOf(input.liarsMax)
  const verifier = await tasks.verifierFor(liarsMax)
  await using dispatcher = createTaskDispatcher({ clock, verifier, trust: tasks.trust })
  const { candidates, fix } = findCandidates(tasks, liarsMax > 0 ? 'verifies' : undefined)
  const asked = liarsMax > 0 ? candidates : candidates.slice(0, WORKERS_MAX)
  const opened = await Promise.all(asked.map((node) => openWorker(tasks, node, `${PREFIX}1`)))
  for (const channel of opened) if (channel) dispatcher.add(channel)
  if (dispatcher.workers.length === 0) {
    throw new NotReadyError('no node offers CPU time', { fix })
  }
  const timeoutMs = input.timeoutSeconds * 1_000
  const deadlineMs = deadlineMsOf({ timeoutMs, liarsMax })
  const requires = input.requires.map(capabilityOf)
  const limits = { ...options, timeoutMs, deadlineMs, requires, waitsForWorkers: false }
  try {
    const result = await dispatcher.run(module, Buffer.from(input.input, 'base64'), limits)
    const output = Buffer.from(result.output).toString('base64')
    return { output, ...attributionOf(tasks, result) }
  } catch (error) {
    throw error instanceof TaskTooFewError ? new NotReadyError(error.message, { fix }) : error
  } finally {
    await tasks.excluded.save()
  }
}
