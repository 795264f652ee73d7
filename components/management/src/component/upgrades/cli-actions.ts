/** What the subcommands of `mycelium upgrade` do. It is loaded only when one of them runs. */
import { existsSync } from 'node:fs'
import { ConflictError, UsageError } from '@mycelium/component'
import {
  type ActionContext,
  type CommandAction,
  type CommandContext,
  renderTable,
} from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { upload } from '../archive-upload.ts'
import { followRoll } from '../roll/follow.ts'
import { type Changed, runCommand, type UpgradeNode, type UpgradeStatus } from './commands.ts'
import { longestTryMs } from './constants.ts'

type Verb = 'apply' | 'pause' | 'resume' | 'skip' | 'undo' | 'finish' | 'renew'

interface RollOptions {
  readonly trySeconds?: number
  readonly holdSeconds?: number
  readonly accept?: string
  readonly wait: boolean
}

const STATES: Readonly<Record<UpgradeNode['state'], string>> = {
  current: 'is up to date',
  trying: 'restarts to try the release',
  pending: 'has not had its turn',
  refusing: 'refuses the release',
  failed: 'failed its try',
  skipped: 'is left out',
  away: 'is unreachable, and takes the release when it returns',
  silent: 'does not report its release; update it by hand if it has no upgrade command',
}

const WRITTEN: Readonly<Record<Verb, string>> = {
  apply: 'the release is verified, and the upgrade begins',
  pause: 'no further machine restarts; a try that has begun goes on',
  resume: 'the upgrade goes on',
  skip: 'the upgrade goes on without that machine',
  undo: 'the machines return to the former release',
  finish: 'the upgrade is finished, and cannot be undone any more',
  renew: 'old processes are replaced, for one guest at a time',
}

/** Runs a subcommand that begins a roll, and follows it. Rejects if it does not end well. */
export const roll: CommandAction<RollOptions> = async (options, context, [file = ''], command) => {
  // SAFETY: cli.ts binds only these subcommands to it.
  const verb = command.name() as 'apply' | 'resume' | 'undo' | 'renew'
  if (verb === 'apply' && !existsSync(file)) {
    const verbs = 'status, pause, resume, skip, undo, finish and renew'
    throw new UsageError(`${file} is neither a file nor a subcommand; upgrade has ${verbs}`)
  }
  const { trySeconds, holdSeconds } = options
  const input = { trySeconds, holdSeconds, accept: options.accept?.split(',') }
  const changed = await (verb === 'apply'
    ? (upload(file, { name: 'upgrades.apply', input }, context) as Promise<Changed>)
    : verb === 'renew'
      ? runCommand('upgrades.renew', { accept: input.accept }, context)
      : runCommand(`upgrades.${verb}`, input, context))
  const schema = `mycelium.upgrade.${verb}/1`
  if (changed.proposal !== undefined || !options.wait)
    return context.result(schema, changed, () => changeLinesOf(verb)(changed, context.typed))
  context.progress(WRITTEN[verb])
  const last = await follow({ ...changed, isRenewal: verb === 'renew' }, context)
  const { state, message, fix } = last.upgrade
  if (state !== 'done') throw new ConflictError(message, { remedy: fix })
  const rest = last.left.length > 0 ? last.left : ['No guest has an old process any more.']
  context.result(schema, { ...changed, ...last }, () =>
    verb === 'renew' ? rest.map((line) => context.typed(line)) : linesOf(last, context.typed),
  )
}

/** Prints each node's progress until the upgrade ends. */
async function follow(
  { target, version: wanted, isRenewal }: Changed & { readonly isRenewal: boolean },
  context: ActionContext,
): Promise<UpgradeStatus> {
  let tryMs = 0
  const poll = async (say: (line: string) => void): Promise<UpgradeStatus | undefined> => {
    const now = await runCommand('upgrades.status', {}, context)
    tryMs = longestTryMs(now)
    if (now.upgrade.target < target) return undefined
    const { state, message, version: replacement = 'the installed programs' } = now.upgrade
    if (now.upgrade.version !== wanted)
      throw new ConflictError(`another command has replaced it with a change to ${replacement}`)
    for (const { node, name = node, version, state: its } of isRenewal ? [] : now.nodes) {
      if (its === 'current') say(`${name} runs ${version}`)
      else if (state === 'done') say(`${name} ${STATES[its]}`)
    }
    if (state !== 'rolling') return now
    say(message)
    return undefined
  }
  return await followRoll(context, () => tryMs, poll)
}

/** Returns the lines of a subcommand that does not wait for the machines. */
export function changeLinesOf(verb: Verb) {
  return ({ proposal }: Changed, typed: CommandContext['typed']): string[] =>
    proposal === undefined
      ? [WRITTEN[verb]]
      : [typed(`it begins when enough full nodes have run mycelium approve ${proposal}`)]
}

export function statusLines(now: UpgradeStatus, typed: CommandContext['typed']): string[] {
  const table = renderTable(
    ['NODE', 'VERSION', 'STATE'],
    now.nodes.map(({ node, name = node, version = '-', state }) => [name, version, STATES[state]]),
  )
  return [...table, ...linesOf(now, typed)]
}

function linesOf({ upgrade, left }: UpgradeStatus, typed: CommandContext['typed']): string[] {
  const { state, message, fix, canUndo } = upgrade
  return [
    ...left,
    fix === undefined ? message : toDo(message, fix),
    ...(state === 'done' && canUndo ? ['For a day, mycelium upgrade undo takes it back.'] : []),
  ].map((line) => typed(line))
}
