/** What the subcommands of `mycelium config` do. It is loaded only when one of them runs. */
import { ConflictError, type ResultOf } from '@mycelium/component'
import {
  type ActionContext,
  type CommandAction,
  type PlainLines,
  renderTable,
} from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { followRoll } from '../roll/follow.ts'
import { type RolloutNode, runCommand, type SETTINGS_COMMANDS } from './commands.ts'

const STATES: Readonly<Record<RolloutNode['state'], string>> = {
  current: 'has the settings',
  trying: 'restarts to try the settings',
  pending: 'does not have the settings yet',
  failed: 'failed its try',
  away: 'is unreachable, and takes the settings when it returns',
  silent: 'does not report its settings: it is starting, or runs an earlier release',
}

interface ChangeOptions {
  readonly on?: string
  readonly trySeconds: number
  readonly accept?: string
  readonly wait: boolean
}

type Commands = typeof SETTINGS_COMMANDS
type Rollout = ResultOf<Commands['settings.rollout']>

/** Runs `set`, `unset` or `rollback`, and follows the rollout. Rejects if that does not finish. */
export const change: CommandAction<ChangeOptions> = async (options, context, args, command) => {
  const { on, trySeconds } = options
  const [key = '', value = ''] = args
  const common = { trySeconds, accept: options.accept?.split(',') }
  const verb = command.name()
  const written = await (verb === 'rollback'
    ? runCommand('settings.rollback', { ...common, revision: Number(key) }, context)
    : verb === 'set'
      ? runCommand('settings.set', { ...common, key, value, on }, context)
      : runCommand('settings.unset', { ...common, key, on }, context))
  const { revision, isNew, leftOut } = written
  const line = isNew
    ? `revision ${revision} is written${leftOutNote(leftOut)}`
    : `nothing changes: revision ${revision} has that already`
  const schema = `mycelium.config.${verb}/1`
  if (!options.wait) return context.result(schema, written, () => [line])
  context.progress(line)
  const last = await follow(revision, trySeconds, context)
  const { state, message, fix } = last.rollout
  if (state !== 'done') throw new ConflictError(message, { remedy: fix })
  context.result(schema, { ...written, ...last }, () => [message])
}

/** Prints each node's progress until the rollout ends. */
async function follow(
  revision: number,
  trySeconds: number,
  context: ActionContext,
): Promise<Rollout> {
  const tryMs = (): number => trySeconds * 1_000
  return await followRoll(context, tryMs, async (say) => {
    const now = await runCommand('settings.rollout', {}, context)
    if (now.rollout.revision < revision) return undefined
    if (now.rollout.revision > revision) say(`revision ${now.rollout.revision} has replaced it`)
    const { state, message } = now.rollout
    const shown = now.nodes.filter((one) => state === 'done' || one.state === 'current')
    for (const line of shown.flatMap(linesOf)) say(line)
    if (state !== 'rolling') return now
    say(message)
    return undefined
  })
}

function linesOf({ node, name = node, state, notes }: RolloutNode): string[] {
  return [`${name} ${STATES[state]}`, ...notes.map((note) => `${name}: ${note}`)]
}

function leftOutNote(leftOut: readonly number[]): string {
  return leftOut.length === 0 ? '' : `, without the stopped revision ${leftOut.join(' and ')}`
}

export const rolloutLines: PlainLines<Commands['settings.rollout']> = (now, typed) => {
  const { message, fix } = now.rollout
  return [...now.nodes.flatMap(linesOf), fix === undefined ? message : typed(toDo(message, fix))]
}

export const historyLines: PlainLines<Commands['settings.history']> = ({ revisions }) => {
  if (revisions.length === 0) return ['the network has no settings']
  const rows = revisions.map(({ revision, at, author, change: text, leftOut }) => [
    String(revision),
    new Date(at).toISOString().replace(/\.\d+/, ''),
    author.name ?? author.node,
    text + leftOutNote(leftOut),
  ])
  return renderTable(['REVISION', 'TIME', 'AUTHOR', 'CHANGE'], rows)
}
