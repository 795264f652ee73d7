/** Injects one fault into one of two machines, and compares the outcome with what `status` said. */
import { setTimeout } from 'node:timers/promises'
import type { FullStatus } from '../node-client.ts'
import type { DrillNode } from './drill-node.ts'
import type { BucketState } from './faulty-bucket.ts'
import type { Formation } from './formation.ts'
import type { PairTrial, Weather } from './pair-options.ts'
import type { PairOutcome } from './pair-report.ts'
import { DrillFailedError } from './until.ts'

/** The timeout for the next write. The target is 3 s, and the measured time is printed. */
const WRITE_MS_MAX = 10_000
/** How long to watch a machine that must not accept writes. */
const WATCH_MS = 3_000
/** Setup is retried, since a busy machine may be suspected just as the witness starts to fail. */
const SETUPS_MAX = 10

const LIMITS: Partial<Record<Weather, string>> = {
  away: 'place-away',
  full: 'place-full',
  empty: 'place-empty',
}

export interface TrialDeps {
  readonly formation: Formation
  readonly signal: AbortSignal
  setCondition(condition: BucketState): void
  /** Makes the clients work without a pause, until the result is disposed of. */
  burst(): Promise<Disposable>
  /** Returns when this node first acknowledged a write that was sent after `from`. */
  wroteAt(node: DrillNode, from: number): number | undefined
}

interface Participants {
  readonly victim: DrillNode
  readonly other: DrillNode
  /** When `status` was queried, in milliseconds since 1970. */
  readonly askedAt: number
}

type Said = FullStatus['primary'] | undefined

async function ask(node: DrillNode): Promise<Said> {
  return (await node.look())?.primary
}

/** Waits until both machines report that the failure of either is tolerated. */
export async function waitHealthy(formation: Formation): Promise<void> {
  await formation.wait(async () => {
    const all = await Promise.all(formation.nodes.map(ask))
    const isWhole = all.every((said) => said?.pair?.mayDie.length === 2)
    return isWhole ? undefined : all.map((said) => said?.message ?? 'no answer').join('; ')
  }, 'regaining fault tolerance')
}

/** Runs one trial, from a healthy pair to a healthy pair. May throw {@link DrillFailedError}. */
export async function runTrial(deps: TrialDeps, trial: PairTrial): Promise<PairOutcome> {
  using burst = await deps.burst()
  const { mayDie, ...participants } = await setUp(deps, trial)
  const recover = await injectFault(participants, trial)
  const from = performance.now()
  const writeAgainMs = mayDie ? await nextWrite(deps, participants, trial) : null
  burst[Symbol.dispose]()
  if (writeAgainMs === null) await expectSilence(deps, deps.formation.nodes, from)
  else if (trial.kind === 'cut' || trial.kind === 'unplug') {
    const loser =
      deps.wroteAt(participants.other, from) === undefined
        ? participants.other
        : participants.victim
    await expectSilence(deps, [loser], from)
  }
  const said = await ask(participants.other)
  if (said?.pair?.limit === undefined || said.pair.mayDie.length > 0) {
    throw new DrillFailedError(`${participants.other.name} is alone and says: ${said?.message}`)
  }
  // A witness that is only slow or late stays so while the vote is returned.
  if (trial.place in LIMITS) deps.setCondition({ condition: 'well' })
  await (trial.kind === 'turns' && writeAgainMs !== null
    ? takeTurns(deps, participants)
    : recover())
  await waitHealthy(deps.formation)
  return { ...trial, writeAgainMs, status: said.message }
}

/** Sets the witness's condition, which both machines must notice. */
async function setUp(
  deps: TrialDeps,
  { role, place }: PairTrial,
): Promise<Participants & { readonly mayDie: boolean }> {
  const { formation } = deps
  const mayDie = place !== 'away' && place !== 'full'
  for (let tries = 1; ; tries++) {
    const leader = await formation.leader()
    const follower = formation.nodes.find((node) => node !== leader) ?? leader
    const [victim, other] = role === 'leader' ? [leader, follower] : [follower, leader]
    deps.setCondition({ condition: place, at: victim.address })
    // A status query makes each node check the witness and tell the other.
    await Promise.all([ask(victim), ask(other)])
    const askedAt = Date.now()
    const all = await Promise.all([ask(victim), ask(other)])
    const isTrue = (said: Said): boolean =>
      said?.pair?.limit?.why === LIMITS[place] &&
      said?.pair?.mayDie.includes(victim.id) === mayDie &&
      said.pair.mayDie.includes(other.id) !== place in LIMITS
    if (all.every(isTrue)) return { victim, other, askedAt, mayDie }
    if (tries === SETUPS_MAX) {
      throw new DrillFailedError(`status says: ${all.map((said) => said?.message).join('; ')}`)
    }
    deps.setCondition({ condition: 'well' })
    await waitHealthy(formation)
  }
}

/** Injects the fault, and returns the function that undoes it. */
async function injectFault(
  { victim, other }: Participants,
  { kind }: PairTrial,
): Promise<() => unknown> {
  switch (kind) {
    case 'kill':
    case 'turns':
      await victim.failMachine()
      return () => victim.up()
    case 'restart':
      await victim.stopDaemon()
      return () => victim.up()
    case 'freeze':
      victim.freezeMachine(true)
      return () => victim.freezeMachine(false)
    case 'unplug':
      await victim.setConnected(false)
      return () => victim.setConnected(true)
    case 'cut': {
      const link = (isUp: boolean): Promise<unknown> =>
        Promise.all([victim.setReaching(other, isUp), other.setReaching(victim, isUp)])
      await link(false)
      return () => link(true)
    }
  }
}

/** Returns the ms until the next write, or null if the victim took the vote after the query. */
async function nextWrite(
  deps: TrialDeps,
  participants: Participants,
  { kind }: PairTrial,
): Promise<number | null> {
  const from = performance.now()
  const { askedAt } = participants
  const first = (): number | undefined =>
    deps.wroteAt(participants.other, from) ?? deps.wroteAt(participants.victim, from)
  const check = (): Promise<string | undefined> =>
    Promise.resolve(
      first() === undefined ? 'status had said that this failure is tolerated' : undefined,
    )
  try {
    await deps.formation.wait(check, 'the next write', WRITE_MS_MAX)
  } catch (error) {
    const { why, since = 0 } = (await ask(participants.other))?.pair?.limit ?? {}
    if (why === 'waiting' && since >= askedAt && kind !== 'cut') return null
    throw error
  }
  return Math.round((first() ?? from) - from)
}

async function expectSilence(
  deps: TrialDeps,
  nodes: readonly DrillNode[],
  from: number,
): Promise<void> {
  await setTimeout(WATCH_MS, undefined, {
    signal: deps.signal,
  })
  const writer = nodes.find((node) => deps.wroteAt(node, from) !== undefined)
  if (writer) throw new DrillFailedError(`${writer.name} acknowledges writes, and must not`)
}

/**
 * Checks that the node which wrote alone resumes after a restart, and the stale one waits for it.
 */
async function takeTurns(deps: TrialDeps, { victim, other }: Participants): Promise<void> {
  const { formation } = deps
  await other.failMachine()
  other.up()
  await waitWrite(deps, other)
  await other.failMachine()
  victim.up()
  const from = performance.now()
  await formation.wait(async () => {
    const said = await ask(victim)
    const isClear = said?.pair?.limit?.why === 'waiting' || deps.wroteAt(victim, from) !== undefined
    return isClear ? undefined : (said?.message ?? 'no answer')
  }, 'saying for whom it waits')
  await expectSilence(deps, [victim], from)
  other.up()
}

/** Waits until this node acknowledges a write that is sent after this call. */
export async function waitWrite(deps: TrialDeps, node: DrillNode): Promise<void> {
  const from = performance.now()
  const check = (): Promise<string | undefined> =>
    Promise.resolve(deps.wroteAt(node, from) === undefined ? 'none is acknowledged' : undefined)
  await deps.formation.wait(check, `a write at ${node.name}`)
}
