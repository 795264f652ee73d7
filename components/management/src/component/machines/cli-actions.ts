/** What `drain`, `resume` and `reboot` do on the command line: plan, ask, begin and follow. */
import { setTimeout } from 'node:timers/promises'
import {
  clientOf,
  codeOf,
  ConflictError,
  EXIT_CONFLICT,
  EXIT_OK,
  NODE_COMMANDS,
  NotReadyError,
  UsageError,
} from '@mycelium/component'
import { type ActionContext, type CommandAction, confirm } from '@mycelium/component/cli'
import { parseTimeWindow } from '@mycelium/component/core'
import { unaccepted } from '../../core/drain-steps.ts'
import { MACHINE_COMMANDS, type Overview, type Plan } from './commands.ts'
import { describeDrain, describePlan } from './describe.ts'
import { isMachine } from './is-machine.ts'
import { resumeAll } from './network-shutdown/cli-actions.ts'

const POLL_INTERVAL_MS = 250

interface Options {
  readonly plan?: true
  readonly accept?: readonly string[]
  readonly yes?: true
  readonly forGood?: true
  readonly force?: true
  readonly all?: true
  readonly whenNeeded?: string
  readonly cancel?: true
  /** How long the command follows the work, in seconds. */
  readonly timeout?: number
}

type Action = CommandAction<Options>
type Begin = (input: { readonly accept: string[]; readonly isPlan: boolean }) => Promise<Plan>

/** The work that a command follows. */
interface Followed {
  /** What the error says at the time limit. */
  readonly unfinished: string
  /** The command that ends the wait, if there is one. */
  readonly wayOut?: string
}

const call = clientOf(MACHINE_COMMANDS)

export const drain: Action = async (options, context, [node = '']) => {
  const begin: Begin = (input) =>
    call('machines.drain', { ...input, node, isForGood: options.forGood }, context)
  const begun = await beginIfAgreed('drain', begin, options, context)
  if (typeof begun === 'number') return begun
  const [id = node] = begun.machines.map((one) => one.node)
  const unfinished = `${id} must not be switched off yet`
  const overview = await follow(
    { unfinished, wayOut: `mycelium resume ${id}` },
    options,
    context,
    (now) => {
      const own = now.drains.find((one) => one.node === id)
      if (own?.purpose === 'drain' && own.phase !== 'resuming')
        return own.phase === 'drained' ? undefined : own.waits.map(waiting)
      throw new ConflictError(`${id} was resumed meanwhile, and must not be switched off`)
    },
  )
  context.result('mycelium.drain/1', overview, () => [
    `${id} may be switched off.`,
    ...(overview.turn?.node === id
      ? [context.typed(`When it is back: mycelium resume ${id}`)]
      : [context.typed(`To remove it from the network: mycelium revoke ${id}`)]),
    'To give it a new key, run this there instead: mycelium node replace-key',
  ])
}

export const resume: Action = async (options, context, [given]) => {
  if ((given === undefined) === (options.all === undefined))
    throw new UsageError('resume needs either NODE after a drain, or --all after a shutdown')
  if (given === undefined) {
    if (options.force) throw new UsageError('--force ends the drain of one machine: name it')
    return await resumeAll(options, context)
  }
  const input = { node: given, force: options.force }
  const { node } = await call('machines.resume', input, context)
  const work = { unfinished: `${node} is not back yet`, wayOut: `mycelium resume ${node} --force` }
  const overview = await follow(work, options, context, (now) => {
    const own = now.drains.find((one) => one.node === node)
    if (own && own.phase !== 'resuming') throw new ConflictError(`${node} is being drained again`)
    return own?.waits.map(waiting)
  })
  const line = options.force ? `The drain of ${node} has ended.` : `${node} is back in service.`
  context.result('mycelium.resume/1', overview, () => [line])
}

export const reboot: Action = async (options, context, [node]) => {
  const { all, whenNeeded, cancel } = options
  if ([node, all, whenNeeded, cancel].filter((one) => one !== undefined).length !== 1)
    throw new UsageError('reboot needs exactly one of NODE, --all, --when-needed and --cancel')
  if (cancel) {
    if (options.plan) throw new UsageError('--cancel has no plan: leave out --plan')
    await call('machines.cancel-reboots', {}, context)
    return context.result('mycelium.reboot/1', {}, () => ['No further reboot begins.'])
  }
  const window = whenNeeded === undefined ? undefined : windowOf(whenNeeded)
  const begin: Begin = (input) => call('machines.reboot', { ...input, node, window }, context)
  const begun = await beginIfAgreed('reboot', begin, options, context)
  if (typeof begun === 'number') return begun
  if (window) {
    return context.result('mycelium.reboot/1', { window }, () => [
      `Needed reboots begin between ${window.from} and ${window.to} (${window.timeZone}).`,
    ])
  }
  const unfinished = 'the reboots are not finished'
  const overview = await follow({ unfinished }, options, context, rebootLines)
  context.result('mycelium.reboot/1', overview, () => ['No reboot is left to do.'])
}

function rebootLines({ drains, queue, rebootWaits }: Overview): readonly string[] | undefined {
  const now = drains.find(({ purpose }) => purpose === 'reboot')
  if (now) return [`${now.node} is ${describeDrain(now)}`, ...now.waits.map(waiting)]
  return queue.length > 0 ? rebootWaits.map(waiting) : undefined
}

function windowOf(text: string): NonNullable<Overview['window']> {
  const window = parseTimeWindow(text)
  if (window) return window
  throw new UsageError('--when-needed must be two times of day, such as 03:00-05:00')
}

const waiting = (cause: string): string => `waiting for ${cause}`

/** Returns a line for each machine that has failed, which is the likely cause of a loss or wait. */
async function deadMachineLines(context: ActionContext, wayOut?: string): Promise<string[]> {
  const { members } = await clientOf(NODE_COMMANDS)('nodes', {}, context)
  const advice = wayOut ? ` If this waits for it, start it, or stop waiting: ${wayOut}` : ''
  return members
    .filter(isMachine)
    .filter(({ state, isSilent, drain }) => (state === 'away' || isSilent) && drain === undefined)
    .map(({ node }) => `${node} is unreachable.${advice}`)
}

/** Shows the plan, and begins if its losses are accepted. Returns an exit code if it does not. */
async function beginIfAgreed(
  verb: string,
  begin: Begin,
  options: Options,
  context: ActionContext,
): Promise<Plan | number> {
  const accept = [...(options.accept ?? [])]
  for (const line of await deadMachineLines(context)) context.progress(line)
  const plan = await begin({ accept, isPlan: true })
  if (options.plan) {
    context.result(`mycelium.${verb}-plan/1`, plan, () =>
      describePlan(plan).map((line) => context.typed(line)),
    )
    return EXIT_OK
  }
  const open = unaccepted(
    plan.machines.flatMap(({ losses }) => losses),
    accept,
  )
  // Otherwise the daemon refuses, and names the flag.
  if (open.every(({ isBrief }) => isBrief)) {
    // The steps are printed as they are waited for.
    const machines = plan.machines.map((machine) => ({ ...machine, steps: [] }))
    for (const line of describePlan({ machines })) context.progress(context.typed(line))
    const isAsked = open.length > 0 && !options.yes && process.stdin.isTTY
    if (isAsked && !(await confirm('Continue?', context))) return EXIT_CONFLICT
    if (isAsked || options.yes) accept.push(...new Set(open.map(({ name }) => name)))
  } else if (options.yes) {
    accept.push(...new Set(open.flatMap(({ name, isBrief }) => (isBrief ? name : []))))
  }
  return await begin({ accept, isPlan: false })
}

/** Prints each new line of `pending` until it returns undefined. The work does not depend on it. */
async function follow(
  { unfinished, wayOut }: Followed,
  options: Options,
  context: ActionContext,
  pending: (now: Overview) => readonly string[] | undefined,
): Promise<Overview> {
  const endMs = performance.now() + (options.timeout ?? Infinity) * 1_000
  for (let shown: readonly string[] = []; ;) {
    const now = await call('machines.show', {}, context).catch((error: unknown) => {
      if (codeOf(error) !== 'ERR_NODE_NOT_READY' && codeOf(error) !== 'ERR_KV_UNAVAILABLE')
        throw error
      return undefined
    })
    const waits = now ? pending(now) : [waiting('a majority of the voters')]
    if (waits === undefined && now) return now
    const lines = [...(await deadMachineLines(context, wayOut)), ...(waits ?? [])]
    for (const line of lines) if (!shown.includes(line)) context.progress(context.typed(line))
    shown = lines
    if (performance.now() >= endMs) {
      const end = wayOut ? `. To end it: ${wayOut}` : ''
      throw new NotReadyError([unfinished, ...(waits ?? [])].join('; '), {
        fix: `the work goes on; mycelium status shows how far it is${end}`,
      })
    }
    await setTimeout(POLL_INTERVAL_MS, undefined, { signal: context.signal })
  }
}
