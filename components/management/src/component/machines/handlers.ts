/** The commands that begin drains and reboots. The manager does the rest. */
import {
  ConflictError,
  type InputOf,
  isFullNode,
  isReachable,
  type Loss,
  NotReadyError,
  UsageError,
} from '@mycelium/component'
import { windowComplaint } from '@mycelium/component/core'
import { NotAuthorityError } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { beginDrain, beginResume, unaccepted } from '../../core/drain-steps.ts'
import { whatIsLost } from '../../core/losses.ts'
import { drainIn, type Reboot, type TurnRecord, withoutDrain } from '../../core/turn.ts'
import { assess } from './assess.ts'
import type { MACHINE_COMMANDS, Overview, Plan } from './commands.ts'
import type { Context } from './context.ts'
import { describeLoss } from './describe.ts'
import { ask } from './peer-rpc.ts'

type Input<Verb extends 'losses' | 'drain' | 'resume' | 'reboot'> = InputOf<
  (typeof MACHINE_COMMANDS)[`machines.${Verb}`]
>

/** The most losses that a refusal spells out. */
const LOSSES_NAMED_MAX = 8

export async function show({ store, askState }: Context, options: AbortOptions): Promise<Overview> {
  const {
    turn,
    drains,
    queue = [],
    rebootWaits = [],
    window,
  } = await askState(() => store.read(options))
  return {
    ...(turn && { turn: { node: turn.node, purpose: turn.purpose } }),
    drains: drains.map(({ node, purpose, phase, isForGood, waits = [] }) => {
      return { node, purpose, phase, isForGood, waits: [...waits] }
    }),
    queue: queue.map(({ node }) => node),
    rebootWaits: [...rebootWaits],
    ...(window && { window: { from: window.from, to: window.to, timeZone: window.timeZone } }),
  }
}

/**
 * Lists what no other machine can take over from a node. Unlike a drain's plan, it does not ask
 * that node, which may be in a thief's hands.
 */
export async function listLosses(
  context: Context,
  input: Input<'losses'>,
  options: AbortOptions,
): Promise<{ losses: Loss[] }> {
  const node = input.node as NodeId
  if (!isFullNode(context)) throw new NotAuthorityError()
  const sudden = { state: 'maintenance', scope: 'network', isSudden: true } as const
  const departure = { ...sudden, node, accepted: [], moved: [] }
  const duties = await context.askState(
    async () => (await context.workload?.beforeLeaving?.(departure, options)) ?? [],
  )
  const away = context.members().flatMap((one) => (one.state === 'away' ? one.node : []))
  const { losses } = whatIsLost([node, ...away], duties)
  return { losses: [...new Map(losses.map((loss) => [loss.message, loss])).values()] }
}

export async function drain(
  context: Context,
  { node, isForGood, accept, isPlan }: Input<'drain'>,
  options: AbortOptions,
): Promise<Plan> {
  checkMember(context, node)
  const record = await open(context, options)
  const wish = { node, purpose: 'drain', isForGood, accepted: accept } as const
  const begun = (now: TurnRecord): TurnRecord => beginDrain(now, wish) ?? refuseTaken(now)
  const { accepted = [], isForGood: isFinal } = drainIn(begun(record), node) ?? {}
  const plan = await planOf(
    context,
    record,
    { nodes: [node], isForGood: isFinal === true },
    options,
  )
  if (isPlan) return plan
  checkAccepted(plan, accepted)
  await context.store.change(begun, options)
  return plan
}

export async function resume(
  context: Context,
  { node, force }: Input<'resume'>,
  options: AbortOptions,
): Promise<{ readonly node: string }> {
  await open(context, options)
  await context.store.change((now) => {
    const own = drainIn(now, node)
    if (own === undefined) throw new ConflictError(`${node} is not drained`)
    if (force) return withoutDrain(now, node)
    if (isReachable(context, node as NodeId)) return beginResume(now, own) ?? refuseTaken(now)
    throw new NotReadyError(`${node} is off or unreachable`, {
      fix: `start it first. If it stays off, mycelium resume ${node} --force has it replaced`,
    })
  }, options)
  return { node }
}

export async function reboot(
  context: Context,
  { node, window, accept: accepted, isPlan }: Input<'reboot'>,
  options: AbortOptions,
): Promise<Plan> {
  if (node !== undefined) checkMember(context, node)
  if (window) checkWindow(window, node)
  const record = await open(context, options)
  const nodes = node === undefined ? allToReboot(context, record) : [node]
  const checkFree = (now: TurnRecord): void => {
    const own = drainIn(now, node ?? '')
    // The same command again accepts further losses.
    if (window ?? (own?.purpose === 'reboot' && own.phase === 'draining')) return
    if (now.turn) refuseTaken(now)
    if (now.queue)
      throw new ConflictError('other reboots are due', { remedy: 'mycelium reboot --cancel' })
    if (node !== undefined && drainIn(now, node)?.isForGood)
      throw new ConflictError(`${node} is drained for good`, { remedy: 'reboot it by hand' })
  }
  checkFree(record)
  const reboots: Reboot[] = []
  for (const one of nodes) {
    const { machine } = await ask(context, one as NodeId, { type: 'check-reboot' }, options)
    reboots.push({ node: one, bootId: machine?.bootId ?? '', accepted })
  }
  const plan = await planOf(context, record, { nodes, isForGood: false }, options)
  if (isPlan) return plan
  checkAccepted(plan, accepted)
  await context.store.change((now) => {
    checkFree(now)
    if (window) return { ...now, window: { ...window, accepted } }
    const [first, ...rest] = reboots
    if (first === undefined) return now
    const wish = { node: first.node, purpose: 'reboot', isForGood: false, accepted } as const
    const next = { ...now, queue: rest.length > 0 ? rest : now.queue }
    return beginDrain(next, { ...wish, before: first.bootId }) ?? refuseTaken(now)
  }, options)
  return plan
}

export async function cancelReboots(
  context: Context,
  options: AbortOptions,
): Promise<Record<string, never>> {
  await open(context, options)
  const none = { queue: undefined, window: undefined, rebootWaits: undefined }
  await context.store.change((now) => ({ ...now, ...none }), options)
  return {}
}

/** Reads the record on a node that may change it. */
async function open(context: Context, options: AbortOptions): Promise<TurnRecord> {
  if (!isFullNode(context)) throw new NotAuthorityError()
  return await context.askState(() => context.store.read(options))
}

function checkMember({ members }: Context, node: string): void {
  if (members().some((member) => member.node === node)) return
  throw new UsageError(`${node} is not a known member: see mycelium nodes`)
}

function checkWindow(window: NonNullable<Overview['window']>, node: string | undefined): void {
  if (node !== undefined) throw new UsageError('a time for needed reboots applies to all nodes')
  const complaint = windowComplaint(window)
  if (complaint) throw new UsageError(complaint)
}

/** Returns the light nodes, the full nodes, and last this node, whose command follows the rest. */
function allToReboot({ members }: Context, record: TurnRecord): readonly string[] {
  return members()
    .filter(({ node, nodeType }) => nodeType !== 'hypha' && !drainIn(record, node)?.isForGood)
    .toSorted((a, b) => +a.isSelf - +b.isSelf || +a.isAuthority - +b.isAuthority)
    .map(({ node }) => node)
}

async function planOf(
  context: Context,
  record: TurnRecord,
  { nodes, isForGood }: { readonly nodes: readonly string[]; readonly isForGood: boolean },
  options: AbortOptions,
): Promise<Plan> {
  const state = isForGood ? 'for-good' : 'maintenance'
  const machines: Plan['machines'] = []
  for (const node of nodes) {
    const departure = { node: node as NodeId, state, accepted: [], moved: [] } as const
    const { verdict } = await context.askState(() => assess(context, record, departure, options))
    machines.push({ node, losses: [...verdict.losses], steps: [...verdict.waits] })
  }
  return { machines }
}

/** @throws {ConflictError} the plan has a loss that is not accepted */
function checkAccepted({ machines }: Plan, accepted: readonly string[]): void {
  const open = machines.flatMap(({ node, losses }) =>
    unaccepted(losses, accepted).map((loss) => ({ node, ...loss })),
  )
  if (open.length === 0) return
  const named = open.slice(0, LOSSES_NAMED_MAX).map((one, index) => {
    const head = one.node === open[index - 1]?.node ? '' : `without ${one.node}, `
    return head + describeLoss(one)
  })
  const more = open.length > named.length ? [`${open.length - named.length} more (--plan)`] : []
  const names = [...new Set([...accepted, ...open.map(({ name }) => name)])].join()
  throw new ConflictError([...named, ...more].join('; '), {
    remedy: `if that is acceptable, give --accept ${names}`,
  })
}

function refuseTaken({ turn, drains }: TurnRecord): never {
  const { node = '', purpose = '' } = turn ?? {}
  const isDrained = drains.some((one) => one.node === node && one.phase !== 'resuming')
  const fix = purpose === 'drain' && isDrained ? `mycelium resume ${node}` : 'wait until it is done'
  throw new ConflictError(
    `only one machine is worked on at a time, and ${node} has the turn (${purpose})`,
    { remedy: fix },
  )
}
