/**
 * Result verification in a daemon. Only nodes that offer CPU time or request verified results load
 * it.
 */
import type { NodeContext, Trust } from '@mycelium/component'
import {
  createVerifier,
  encodeEvidence,
  type ResultEvidence,
  type Verifier,
} from '@mycelium/consensus'
import type { ResultVerifier } from '../result-verifier.ts'
import { verifiedBy } from '../verified-by.ts'
import type { ExcludedWorkers } from './excluded-workers.ts'

/** The smallest group that tolerates a Byzantine member, and so can judge results. */
const JUDGES_MIN = 4
/** Limits on concurrent evidence reports: a Byzantine node can cause any number of them. */
const REPORTS_MAX = 16
const REPORT_MS_MAX = 60_000

/** Runs a node's verifier, and reports evidence of Byzantine behavior to the BFT group. */
export class NodeVerifier implements AsyncDisposable {
  readonly #deps: NodeContext
  readonly #verifier: Verifier
  readonly #isWorker: boolean
  readonly #reports = new Set<AbortController>()

  constructor(deps: NodeContext, compute: Trust['compute']) {
    const { clock, random, signer, trust } = deps
    const transport = deps.transport('task-results')
    this.#deps = deps
    this.#verifier = createVerifier({
      clock,
      random,
      signer,
      transport,
      ...(compute && { compute }),
    })
    this.#verifier.addEventListener('evidence', ({ detail }) => void this.#report(detail))
    if (compute !== undefined) trust.compute = compute
    this.#isWorker = compute !== undefined
  }

  async start(): Promise<void> {
    await this.#verifier.start()
  }

  tolerating(liarsMax: number, { until: shunned }: ExcludedWorkers): ResultVerifier {
    const { clock, random, logger, trust } = this.#deps
    const options = { clock, random, logger, verifier: this.#verifier, liarsMax, shunned }
    return verifiedBy(this.#hasJudges() ? { ...options, judge: trust } : options)
  }

  #hasJudges(): boolean {
    return this.#deps.members().filter(({ isAuthority }) => isAuthority).length >= JUDGES_MIN
  }

  /** Submits evidence to the group. Never rejects. */
  async #report(evidence: ResultEvidence): Promise<void> {
    if (this.#reports.size >= REPORTS_MAX || !this.#hasJudges()) return
    const { clock, logger, trust } = this.#deps
    const report = new AbortController()
    const cancel = clock.schedule(clock.now() + REPORT_MS_MAX, () => report.abort())
    this.#reports.add(report)
    try {
      await trust.report(encodeEvidence(evidence), { signal: report.signal })
    } catch (error) {
      logger.log('warn', 'evidence could not be submitted', {
        type: evidence.type,
        error: String(error),
      })
    } finally {
      cancel()
      this.#reports.delete(report)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isWorker) this.#deps.trust.compute = undefined
    for (const report of this.#reports) report.abort()
    await this.#verifier.stop()
  }
}
