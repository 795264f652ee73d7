import { BACKUP_ACTIONS } from './backup-actions.ts'
import { listFiles, restoreFile } from './files.ts'
import { type Action, call, choiceOf, sourceOf } from './client.ts'
import { EXIT_OK, UsageError } from '@mycelium/component'
import { renderMoment } from '../../core/moment.ts'
import { createdLines, SNAPSHOT_ACTIONS } from './snapshot-actions.ts'

const restore: Action = async (args, options, context) => {
  if (options.file !== undefined) return await restoreFile(args, options, context)
  if (options.to !== undefined)
    throw new UsageError('--to goes with --file. For another name, give --as')
  const input = {
    name: args[0] ?? '',
    as: options.as,
    ...choiceOf(options),
    from: await sourceOf(options, context),
  }
  const result = await call('backup.restore', input, options, context)
  const first = `${result.name} is restored from the backup of ${renderMoment(result.backup.time)}.`
  context.result('mycelium.backup.restore/1', result, () => createdLines(first, result, context))
  return EXIT_OK
}

const recover: Action = async (...given) => await (await import('./recover.ts')).recover(...given)

/** The actions of the command line, by name. */
export const ACTIONS = {
  ...SNAPSHOT_ACTIONS,
  ...BACKUP_ACTIONS,
  files: listFiles,
  restore,
  recover,
} as const
