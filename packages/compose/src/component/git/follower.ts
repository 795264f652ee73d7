/** Asks the repositories that projects follow for new commits, and begins their guarded changes. */
import { codeOf, ForbiddenError } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { advisedOf, withoutRemedy } from '@mycelium/interface/errors'
import { shortCommit } from '../../core/git/address.ts'
import { obstacleTo } from '../../core/updates/outcomes.ts'
import { type Call, localCall } from '../call.ts'
import type { Context } from '../context.ts'
import { askEngine } from '../status/describe.ts'
import { findGuest } from '../guest/vm.ts'
import { isOutage, withProjectLock } from '../project-lock.ts'
import type { ProjectRecord } from '../store.ts'
import { obstacleOf } from '../updates/attempt.ts'
import { beginGuarded } from '../updates/guard.ts'
import { type CandidateKinds, IN_ENGINE, SCHEDULED_KINDS } from '../updates/kinds.ts'
import { withTurn } from '../updates/turn.ts'
import { lacksDelegation, setFollowing } from '../deploy/following.ts'
import type { Followed } from './followed-commit.ts'
import type { Following } from '../schemas/git.ts'

/** The failed checks in a row that are reported. A server may be away for a moment. */
const FAILURES_MAX = 3

/** Only a network with a followed project needs this code. */
const load = () => import('./followed-commit.ts')

/** All kinds of guarded changes. The one key of a `commit` is a commit of the repository. */
export const CANDIDATE_KINDS: CandidateKinds = {
  ...SCHEDULED_KINDS,
  commit: { ...IN_ENGINE, apply: async (...given) => (await load()).applyCommit(...given) },
}

interface Checks {
  dueAt: number
  failureCount: number
}

/** It checks one project at a time, and writes nothing while there is no news. */
export class Follower {
  readonly #context: Context
  readonly #intervalMs: number
  /** The state of the checks, by the id of each `following`. */
  #checks = new Map<string, Checks>()
  #running: Promise<void> | undefined

  constructor(context: Context, intervalMs: number) {
    this.#context = context
    this.#intervalMs = intervalMs
  }

  /**
   * Starts the check that is due for longest. It does not wait for it.
   * @param records - the projects that this node watches
   */
  pass(records: readonly ProjectRecord[], stopped: AbortSignal): void {
    const { clock } = this.#context
    const all = records
      .filter((record): record is Followed => record.following !== undefined)
      .map((record) => {
        const delayMs = lacksDelegation(record.following) ? 0 : this.#intervalMs
        const fresh = { dueAt: clock.now() + delayMs, failureCount: 0 }
        return { record, checks: this.#checks.get(record.following.id) ?? fresh }
      })
    this.#checks = new Map(all.map(({ record, checks }) => [record.following.id, checks]))
    const [next] = all.sort((one, other) => one.checks.dueAt - other.checks.dueAt)
    if (this.#running || next === undefined || clock.now() < next.checks.dueAt) return
    this.#running = this.#check(next.record, next.checks, stopped).finally(() => {
      next.checks.dueAt = clock.now() + this.#intervalMs
      this.#running = undefined
    })
  }

  async untilEnded(): Promise<void> {
    await this.#running
  }

  /** Never rejects. */
  async #check(record: Followed, checks: Checks, stopped: AbortSignal): Promise<void> {
    const context = this.#context
    try {
      using call = localCall(stopped, context.clock)
      if (lacksDelegation(record.following)) return await adopt(context, record.name, call)
      if (obstacleTo(record, [], context.clock.unixMs())) return
      if ((await findGuest(context, record, call))?.state !== 'running') return
      const { asFollower } = await load()
      const work = (own: Call) => followOnce(context, record, own)
      const problem = await asFollower(context, record, call, work).catch((error: unknown) => {
        if (stopped.aborted || isOutage(error) || codeOf(error) === 'ERR_LEASE_HELD') throw error
        return problemOf(error, context.membership.node)
      })
      checks.failureCount = problem?.kind === 'failing' ? checks.failureCount + 1 : 0
      if (checks.failureCount === 0 || checks.failureCount >= FAILURES_MAX)
        await report(context, record, problem, call)
    } catch (error) {
      const fields = { project: record.name, code: codeOf(error) }
      context.logger.log('debug', 'following a repository failed and will be retried', fields)
    }
  }
}

/** Gives a delegation to what an earlier release has set, for whoever has that name now. */
async function adopt(context: Context, name: string, call: Call): Promise<void> {
  const work = async (own: Call): Promise<void> => {
    const record = await context.records.get(name, own)
    if (lacksDelegation(record.following))
      await setFollowing(context, record, record.following, own)
  }
  await withProjectLock(context, name, call, work, 'fail')
}

/** Begins or refuses the newest commit, if it is new. Returns what keeps it waiting. */
async function followOnce(
  context: Context,
  record: Followed,
  call: Call,
): Promise<Following['problem']> {
  const { CommitStoppedError, newestCommit, prepareCommit } = await load()
  const { name, following, git } = record
  const commit = await newestCommit(context, record, call)
  if (commit === following.seen || commit === git?.commit) return undefined
  if (obstacleTo(record, [commit], context.clock.unixMs())) return undefined
  const candidate = { kind: 'commit', label: `the commit ${shortCommit(commit)}`, keys: [commit] }
  const obstacle = await whyWait(context, record, call)
  if (obstacle !== undefined)
    return { kind: 'waiting', message: `${candidate.label} waits, since ${obstacle}` }
  const cause = await prepareCommit(context, { record, commit }, call).then(
    async (prepared) => void (await prepared[Symbol.asyncDispose]()),
    (error: unknown) => {
      if (error instanceof CommitStoppedError) return error.message
      throw error
    },
  )
  const begin = async (own: Call): Promise<void> => {
    const now = await context.records.get(name, own)
    if (now.following?.id === following.id) await beginGuarded(context, name, candidate, own, cause)
  }
  const locked = (own: Call) => withProjectLock(context, name, own, begin, 'fail')
  await withTurn(context, record, call, locked)
  return undefined
}

async function whyWait(
  context: Context,
  record: Followed,
  call: Call,
): Promise<string | undefined> {
  // A deploy would start it.
  const stopped = (await askEngine(context, record, call))?.find(({ isStopped }) => isStopped)
  return stopped ? `${stopped.name} is stopped` : await obstacleOf(context, record, call)
}

function problemOf(error: unknown, self: NodeId): Following['problem'] {
  const code = codeOf(error)
  // The errors of the engine may quote the Compose file.
  const said = advisedOf(code?.startsWith('ERR_COMPOSE_') ? 'its engine fails' : error)
  // Other nodes read it too.
  const named = (text: string): string => text.replaceAll('this node', self)
  const fields = {
    message: named(said.message),
    ...(said.remedy && { remedy: named(said.remedy) }),
  }
  return { kind: code === ForbiddenError.kind.code ? 'forbidden' : 'failing', ...fields }
}

/** Stores a problem or its end, and tells the history when it is of another kind. */
async function report(
  context: Context,
  record: Followed,
  problem: Following['problem'],
  call: Call,
): Promise<void> {
  const { name, following } = record
  if (
    problem?.message === following.problem?.message &&
    problem?.remedy === following.problem?.remedy
  )
    return
  await (await load()).changeFollowing(context, record, { problem }, call)
  if (problem?.kind === following.problem?.kind) return
  const what = problem
    ? `gets no new commits: ${withoutRemedy(problem)}`
    : 'follows its repository again'
  context.history?.record({
    type: problem ? 'project.following-paused' : 'project.following-resumed',
    subject: name,
    message: `The project ${name} ${what}.`,
    isTrouble: problem !== undefined,
  })
}
