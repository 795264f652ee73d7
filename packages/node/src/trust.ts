import type { Judge, Trust } from '@mycelium/component'
import type { TrustSource } from '@mycelium/identity'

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

/** For the score of a handshake. Never as history: a liar is let in until the members decide. */
export function scoresBy(judge: () => Judge | undefined): TrustSource {
  return {
    historyOf: () => undefined,
    consensusOf: (node) => {
      const points = judge()?.standingOf(node).points
      return points && 500 + Math.floor(points / 2)
    },
  }
}
