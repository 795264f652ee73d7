/**
 * Byzantine fault tolerant tasks. Each task runs on several workers that cannot copy each other's
 * results, and workers found to be Byzantine are excluded.
 */
import {
  decodeResultCertificate,
  encodeEvidence,
  NoResultError,
  type Task,
  type VerifiedResult,
  type Verifier,
} from '@mycelium/consensus'
import {
  type AbortOptions,
  checkRange,
  type Clock,
  type Defaulted,
  type Logger,
  type NodeId,
  type Random,
  type UnixMs,
} from '@mycelium/interface'
import { withClockAndRandom } from '@mycelium/interface/system'
import { LIARS_MAX } from './constants.ts'
import type { SuitedWorker } from './core/dispatch-types.ts'
import { TaskFailedError, TaskModuleError, TaskTooFewError, TaskTrapError } from './errors.ts'
import type { ResultVerifier, TaskResult, WholeTask } from './result-verifier.ts'
import { hashOfModule as sha256Of } from './task-module.ts'
import { packTask } from './verified-task.ts'

/** A BFT group that judges results. `@mycelium/consensus` encodes certificates and evidence. */
export interface ResultJudge {
  verifyFinally(
    task: Task,
    options: AbortOptions & {
      readonly peers: readonly NodeId[]
      readonly timeoutMs: number
      readonly patienceMs: number
    },
  ): Promise<{ readonly output: Uint8Array; readonly certificate: Uint8Array }>
  report(evidence: Uint8Array, options: AbortOptions): Promise<unknown>
}

export interface VerifiedByOptions {
  readonly clock: Clock
  readonly random: Random
  /** A started verifier. Each worker needs one too, with `compute: computeWith(runner)`. */
  readonly verifier: Pick<Verifier, 'verify'>
  /**
   * The number f of Byzantine workers to tolerate among a task's 2f + 1, 1 to 15.
   * @default 1
   */
  readonly liarsMax?: number
  /**
   * Audits one result in twenty, and every disputed result, by recomputing it.
   * @default none
   */
  readonly judge?: ResultJudge
  /**
   * Until when each Byzantine worker is excluded. It is updated in place, so that the caller can
   * persist it.
   * @default a new map
   */
  readonly shunned?: Map<NodeId, UnixMs>
  /**
   * Logs failures of the judge, after which the workers' result is accepted.
   * @default none
   */
  readonly logger?: Logger
}

/** How long a Byzantine worker is excluded: two days, as long as the group would bar it. */
const EXCLUSION_MS = 172_800_000
const AUDITED_ONE_IN = 20
/** The verifier's maximum timeout, and its default wait for slow workers. */
const WAIT_MS_MAX = 3_000_000
const PATIENCE_MS_MIN = 2_000
/** The last attempt's share of the remaining time. It ends early enough to say who failed. */
const LAST_SHARE = 0.9

/**
 * Creates a dispatcher `verifier` whose results are correct unless more than `liarsMax` of a task's
 * workers are Byzantine. `run` may then also reject with `ERR_TASKS_TOO_FEW` or
 * `ERR_CONSENSUS_NO_RESULT`.
 *
 * @throws {RangeError} `liarsMax` is out of bounds
 */
export function verifiedBy(options: Defaulted<VerifiedByOptions>): ResultVerifier {
  const { liarsMax = 1, shunned = new Map<NodeId, UnixMs>() } = options
  checkRange('liarsMax', liarsMax, [1, LIARS_MAX])
  const resolved = { ...withClockAndRandom(options), liarsMax, shunned }
  return {
    compute: async (task) => await new Verification(resolved, task).run(),
    verify: () => Promise.reject(new TypeError('claim was not sealed: call compute instead')),
  }
}

type Resolved = VerifiedByOptions & Required<Pick<VerifiedByOptions, 'liarsMax' | 'shunned'>>

class Verification {
  readonly #options: Resolved
  readonly #task: WholeTask
  readonly #packed: Task
  readonly #deadline: number
  readonly #late = new AbortController()
  readonly #signal: AbortSignal

  constructor(options: Resolved, task: WholeTask) {
    this.#options = options
    this.#task = task
    this.#packed = packTask(task)
    this.#deadline = options.clock.now() + task.deadlineMs
    this.#signal = AbortSignal.any([task.signal, this.#late.signal])
  }

  async run(): Promise<TaskResult> {
    const { clock, random, liarsMax, shunned } = this.#options
    for (const [node, until] of shunned) if (until <= clock.unixMs()) shunned.delete(node)
    const suited = await this.#task.workers({
      countMin: liarsMax + 1,
      without: [...shunned.keys()],
    })
    if (suited.length <= liarsMax) throw new TaskTooFewError({ got: suited.length, liarsMax })
    const peers = drawn(suited, random)
    const cancel = clock.schedule(this.#deadline, () => this.#late.abort(new TaskFailedError([])))
    try {
      const first = await this.#agree(peers)
      const isAudited = first.liars.length > 0 || random.below(AUDITED_ONE_IN) === 0
      const final = isAudited ? await this.#audit(first, peers) : undefined
      const { output, ...verified } = final ?? first
      this.#exclude(verified.liars)
      const [worker] = verified.agreeing as [NodeId]
      return { output, worker, verified: { ...verified, isFinal: final !== undefined } }
    } finally {
      cancel()
    }
  }

  /** Gets an agreed result, retrying while other workers can replace those that failed. */
  async #agree(all: readonly NodeId[]): Promise<VerifiedResult> {
    const { verifier, liarsMax } = this.#options
    for (let peers = all, attempt = 1; ; attempt++) {
      const isLast = peers.length <= 2 * liarsMax + 1 || attempt === this.#task.attemptsMax
      try {
        const limits = this.#limits(isLast ? LAST_SHARE : 1 / 2)
        return await verifier.verify(this.#packed, { ...limits, peers, liarsMax })
      } catch (error) {
        if (!(error instanceof NoResultError)) throw error
        const { results } = error
        this.#exclude(results.filter(({ type }) => type === 'cheated').map(({ worker }) => worker))
        throwIfOfTask(error, liarsMax)
        // If nothing was sealed, a worker that committed has done all that it could.
        const done = results.some(({ type }) => type === 'opened') ? 'opened' : 'committed'
        const failed = results.filter(({ type }) => type !== done).map(({ worker }) => worker)
        peers = peers.filter((peer) => !failed.includes(peer))
        if (isLast || failed.length === 0 || peers.length <= liarsMax) throw error
      }
    }
  }

  /** Has the judge recompute the result. Returns `undefined` if the first result remains valid. */
  async #audit(
    first: VerifiedResult,
    peers: readonly NodeId[],
  ): Promise<VerifiedResult | undefined> {
    const { judge, liarsMax, logger } = this.#options
    if (judge === undefined) return undefined
    const tolerate = (error: unknown): undefined => {
      this.#task.signal.throwIfAborted()
      logger?.log('warn', 'a result could not be judged', { error: String(error) })
    }
    const final = await judge
      .verifyFinally(this.#packed, { ...this.#limits(LAST_SHARE), peers })
      .catch(tolerate)
    if (final === undefined) return undefined
    const { output } = final
    const certificate = decodeResultCertificate(final.certificate)
    const isOverruling = Buffer.compare(output, first.output) !== 0
    // A group that tolerates fewer Byzantine nodes than the caller asked for cannot overrule.
    if (isOverruling && certificate.spec.body.liarsMax < liarsMax) return undefined
    const [before, after] = [sidesOf(first.certificate, output), sidesOf(certificate, output)]
    if (before.wrong.length > 0) {
      const evidence = encodeEvidence({ type: 'result', pair: [first.certificate, certificate] })
      await judge.report(evidence, { signal: this.#signal }).catch(tolerate)
    }
    const named = first.liars.filter((node) => !isOverruling || !before.right.includes(node))
    const liars = [...new Set([...named, ...before.wrong, ...after.wrong])]
    return { output, certificate, agreeing: after.right, liars }
  }

  #limits(share: number): { signal: AbortSignal; timeoutMs: number; patienceMs: number } {
    const shareMs = Math.floor(share * (this.#deadline - this.#options.clock.now()))
    return {
      signal: this.#signal,
      timeoutMs: Math.min(Math.max(shareMs, 1), WAIT_MS_MAX),
      patienceMs: Math.min(Math.max(this.#task.timeoutMs, PATIENCE_MS_MIN), WAIT_MS_MAX),
    }
  }

  #exclude(liars: readonly NodeId[]): void {
    const { clock, shunned } = this.#options
    for (const liar of liars) shunned.set(liar, clock.unixMs() + EXCLUSION_MS)
  }
}

/** Shuffles the workers, trusted ones first. Byzantine workers could game an order by speed. */
function drawn(workers: readonly SuitedWorker[], random: Random): NodeId[] {
  return workers
    .map(({ node, rank }) => ({
      node,
      sortKey: random.below(2 ** 32) + (rank === 'trusted' ? 0 : 2 ** 32),
    }))
    .sort((one, other) => one.sortKey - other.sortKey)
    .map(({ node }) => node)
}

/**
 * Throws a trap or module error that more than `liarsMax` workers report. At least one of them is
 * honest, so a retry is pointless.
 */
function throwIfOfTask(cause: NoResultError, liarsMax: number): void {
  for (const Failure of [TaskTrapError, TaskModuleError]) {
    const whys = cause.results.flatMap((one) =>
      one.type === 'failed' && one.code === Failure.kind.code ? one.why : [],
    )
    const why = whys[liarsMax]
    if (why !== undefined) throw new Failure(why, { cause })
  }
}

function sidesOf(
  { openings }: VerifiedResult['certificate'],
  output: Uint8Array,
): Record<'right' | 'wrong', NodeId[]> {
  const hash = sha256Of(output)
  const sides = { right: [] as NodeId[], wrong: [] as NodeId[] }
  for (const { signer, body } of openings) {
    sides[body.result === hash && body.resultBytes === output.length ? 'right' : 'wrong'].push(
      signer,
    )
  }
  return sides
}
