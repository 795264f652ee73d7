/** Replaces the node's systemd unit and starts it, or else leaves the unit as it was. */
import {
  AlreadyRunningError,
  isAnswering,
  NotReadyError,
  type Paths,
  systemPaths,
} from '@mycelium/component'
import { type CommandContext, localNodeOf } from '@mycelium/component/cli'
import { shellWord } from '@mycelium/component/core'
import { messageOf } from '@mycelium/interface/errors'
import { optionsIn } from './core/systemd-unit.ts'
import {
  lastUnitError,
  readUnit,
  restoreUnit,
  startUnit,
  UNIT_PATH,
  unitOf,
  unitState,
  writeCompanionFiles,
  writeUnitFile,
} from './systemd.ts'

export interface ServiceInit {
  readonly paths: Paths
  /** The options of `up` that become part of the unit. */
  readonly args: readonly string[]
  /** The options that accept offers. Only a second attempt needs them. */
  readonly answers: readonly string[]
  /** True if the installed unit's options apply too. They do not after a change of network. */
  readonly keepsOptions: boolean
}

/**
 * Resolves to the result of `untilReady`. If it does not start, this restores the earlier unit
 * and rejects with `ERR_NODE_NOT_READY`. An abort leaves the new unit in place.
 *
 * @param untilReady - waits for the node; its argument rejects once the daemon has failed
 */
export async function startService<Status>(
  init: ServiceInit,
  context: CommandContext,
  untilReady: (check: () => Promise<void>) => Promise<Status>,
): Promise<Status> {
  const { paths, args, answers, keepsOptions } = init
  const [earlier, state] = [await readUnit(), await unitState()]
  if (!state.isActive && (await isAnswering(paths.socket))) {
    throw new AlreadyRunningError(paths.socket)
  }
  const unit = await nextUnit(init, keepsOptions ? earlier : undefined, context)
  const again = ['mycelium up --systemd', ...answers, ...args.map(shellWord)].join(' ')
  const fix = `correct that, and run ${again}`
  await writeUnitFile(UNIT_PATH, unit).catch((cause: unknown) => {
    throw new NotReadyError(`cannot write ${UNIT_PATH}: ${messageOf(cause)}`, { cause, fix })
  })
  const sinceUnixMs = Date.now()
  try {
    await writeCompanionFiles(paths)
    await startUnit()
    context.note(`Installed ${UNIT_PATH}. Waiting for the node.`)
    return await untilReady(async () => {
      const { isActive, hasRestarted } = await unitState()
      if (!isActive || hasRestarted) throw new Error('the daemon has exited')
    })
  } catch (cause) {
    context.signal.throwIfAborted()
    const outcome = await restoreUnit(earlier, state).then(
      () => (earlier === undefined ? 'its unit is removed' : 'the earlier unit is restored'),
      (error: unknown) => `that could not be undone (${messageOf(error)})`,
    )
    const why =
      cause instanceof NotReadyError
        ? cause.message
        : ((await lastUnitError(sinceUnixMs)) ?? 'see journalctl -u mycelium')
    throw new NotReadyError(`the service did not start, and ${outcome}: ${why}`, { cause, fix })
  }
}

/** Returns the new unit, with the options of `earlier` that the command line does not replace. */
async function nextUnit(
  { paths, args }: ServiceInit,
  earlier: string | undefined,
  context: CommandContext,
): Promise<string> {
  const { note } = context
  const node = await localNodeOf(context)
  const kept = optionsIn(earlier ?? '', args)
  if (kept.args.length > 0) note(`The unit keeps its options ${kept.args.join(' ')}`)
  const isDefault = paths.configFolder === systemPaths().configFolder
  const configFolder = (isDefault ? kept.configFolder : undefined) ?? paths.configFolder
  for (const name of await node.configuredVariables(paths)) {
    note(`warning: the service does not get ${name}: set it in ${configFolder}`)
  }
  return await unitOf(node, { ...paths, configFolder }, [...kept.args, ...args])
}
