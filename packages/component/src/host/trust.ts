import type { NodeId } from '@mycelium/interface'
import type { Judge, Trust } from '../services/trust.ts'

/** Gives access to the judge: the component that maintains trust scores and evaluates evidence. */
export interface JudgeSource {
  /** The judge, if it is running. */
  readonly judge: Judge | undefined
  /** Whether the shared state says that some member follows a decision log. */
  readonly hasLog: boolean
  /** Returns true if a component has seen the node miscompute, without evidence for the judge. */
  distrusts(node: NodeId): boolean
  /** Starts the judge if necessary, and keeps it running during `work`. */
  withJudge<Result>(work: (judge: Judge) => Promise<Result>): Promise<Result>
}

/**
 * Creates the `Trust` that components use. No node is barred while the judge is not running.
 */
export function trustBy(source: JudgeSource): Trust {
  return {
    standingOf: (node) => {
      const standing = source.judge?.standingOf(node) ?? { rank: 'trusted' }
      const isDoubted = standing.rank === 'trusted' && source.distrusts(node)
      return isDoubted ? { ...standing, rank: 'unproven' } : standing
    },
    policy: (name) => source.judge?.policy(name),
    policies: () => source.judge?.policies?.() ?? {},
    approvalOf: (subject) =>
      source.judge?.approvalOf?.(subject) ?? (source.hasLog ? 'unknown' : 'unneeded'),
    verifyFinally: (task, options) => source.withJudge((one) => one.verifyFinally(task, options)),
    report: (evidence, options) => source.withJudge((one) => one.report(evidence, options)),
    compute: undefined,
  }
}
