import type { Judge, Trust } from '@mycelium/component'

/** How a node comes by its judge. */
export interface JudgeSource {
  /** Absent: it does not run. */
  readonly judge: Judge | undefined
  /** Starts it if need be, and keeps it while `work` lasts. */
  withJudge<Result>(work: (judge: Judge) => Promise<Result>): Promise<Result>
}

/** Neutral while no judge runs. */
export function trustBy(source: JudgeSource): Trust {
  return {
    standingOf: (node) => source.judge?.standingOf(node) ?? { rank: 'trusted' },
    policy: (name) => source.judge?.policy(name),
    verifyFinally: (task, options) => source.withJudge((one) => one.verifyFinally(task, options)),
    report: (evidence, options) => source.withJudge((one) => one.report(evidence, options)),
    compute: undefined,
  }
}
