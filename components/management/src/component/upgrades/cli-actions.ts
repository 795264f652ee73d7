/** What the subcommands of `mycelium upgrade` do. It is loaded only when one of them runs. */
import { existsSync } from 'node:fs'
import { ConflictError, UsageError } from '@mycelium/component'
import {
  type CommandContext,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { toDo } from '@mycelium/interface/errors'
import { upload } from '../archive-upload.ts'
import { followRoll } from '../roll/follow.ts'
import { type Changed, runCommand, type UpgradeNode, type UpgradeStatus } from './commands.ts'
import { longestTryMs } from './constants.ts'

export type Verb = 'apply' | 'status' | 'pause' | 'resume' | 'skip' | 'undo' | 'finish' | 'renew'

export interface UpgradeOptions extends NodeOptions {
  readonly trySeconds?: number
  readonly holdSeconds?: number
  readonly accept?: string
  readonly wait?: boolean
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

const WRITTEN: Readonly<Record<Exclude<Verb, 'status'>, string>> = {
  apply: 'the release is verified, and the upgrade begins',
  pause: 'no further machine restarts; a try that has begun goes on',
  resume: 'the upgrade goes on',
  skip: 'the upgrade goes on without that machine',
  undo: 'the machines return to the former release',
  finish: 'the upgrade is finished, and cannot be undone any more',
  renew: 'old processes are replaced, for one guest at a time',
}

/** Runs a subcommand. One that begins a roll follows it, and rejects if it does not end well. */
export async function run(
  verb: Verb,
  argument: string,
  options: UpgradeOptions,
  context: CommandContext,
): Promise<void> {
  const via = { paths: pathsOf(options), signal: context.signal }
  const status = (): Promise<UpgradeStatus> => runCommand('upgrades.status', {}, via)
  const schema = `mycelium.upgrade.${verb}/1`
  if (verb === 'status') {
    const now = await status()
    return context.result(schema, now, () => [...tableOf(now), ...linesOf(now, context)])
  }
  if (verb === 'apply' && !existsSync(argument)) {
    const verbs = 'status, pause, resume, skip, undo, finish and renew'
    throw new UsageError(`${argument} is neither a file nor a subcommand; upgrade has ${verbs}`)
  }
  const { trySeconds, holdSeconds } = options
  const input = { trySeconds, holdSeconds, accept: options.accept?.split(',') }
  const changed = await (verb === 'apply'
    ? (upload(argument, { name: 'upgrades.apply', input }, via) as Promise<Changed>)
    : verb === 'resume' || verb === 'undo'
      ? runCommand(`upgrades.${verb}`, input, via)
      : verb === 'renew'
        ? runCommand('upgrades.renew', { accept: input.accept }, via)
        : verb === 'skip'
          ? runCommand('upgrades.skip', { node: argument }, via)
          : runCommand(`upgrades.${verb}`, {}, via))
  if (changed.proposal !== undefined) {
    const line = `it begins when enough full nodes have run mycelium approve ${changed.proposal}`
    return context.result(schema, changed, () => [context.typed(line)])
  }
  if (options.wait !== true) return context.result(schema, changed, () => [WRITTEN[verb]])
  context.progress(WRITTEN[verb])
  const last = await follow({ ...changed, isRenewal: verb === 'renew' }, status, context)
  const { state, message, fix } = last.upgrade
  if (state !== 'done') throw new ConflictError(message, { remedy: fix })
  const rest = last.left.length > 0 ? last.left : ['No guest has an old process any more.']
  context.result(schema, { ...changed, ...last }, () =>
    verb === 'renew' ? rest.map((line) => context.typed(line)) : linesOf(last, context),
  )
}

/** Prints each node's progress until the upgrade ends. */
async function follow(
  { target, version: wanted, isRenewal }: Changed & { readonly isRenewal: boolean },
  status: () => Promise<UpgradeStatus>,
  context: CommandContext,
): Promise<UpgradeStatus> {
  let tryMs = 0
  const poll = async (say: (line: string) => void): Promise<UpgradeStatus | undefined> => {
    const now = await status()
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

function tableOf({ nodes }: UpgradeStatus): readonly string[] {
  return renderTable(
    ['NODE', 'VERSION', 'STATE'],
    nodes.map(({ node, name = node, version = '-', state }) => [name, version, STATES[state]]),
  )
}

function linesOf({ upgrade, left }: UpgradeStatus, { typed }: CommandContext): string[] {
  const { state, message, fix, canUndo } = upgrade
  return [
    ...left,
    fix === undefined ? message : toDo(message, fix),
    ...(state === 'done' && canUndo ? ['For a day, mycelium upgrade undo takes it back.'] : []),
  ].map((line) => typed(line))
}
