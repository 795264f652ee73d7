/** Decides in which order jobs start, which run together, and which are left for lack of time. */
import type { Standing } from './results.ts'

const MINUTE_MS = 60_000
/** CI starts no subject that lacks a pass with today's sources after this time. */
const CHANGED_UNTIL_MS = 55 * MINUTE_MS
/** CI starts no other subject after this time. */
const OTHERS_UNTIL_MS = 35 * MINUTE_MS

export interface Timing {
  /** If true, nothing runs beside it. */
  readonly isExclusive: boolean
  /** It is left if it cannot start within this time from the start of the run. */
  readonly startByMs: number
}

export interface Planned {
  readonly standing: Standing
  readonly startByMs: number
}

/** Sorts by the date of the result. Those that have none come first. */
function oldestFirst(standings: readonly Standing[]): Standing[] {
  const dateOf = ({ result }: Standing): number => (result ? Date.parse(result.date) : 0)
  return standings.toSorted((one, other) => dateOf(one) - dateOf(other))
}

/** Plans CI: the subjects that always run, those without a current pass, and then the stalest. */
export function planCi(standings: readonly Standing[]): Planned[] {
  const by = (startByMs: number) => (standing: Standing) => ({ standing, startByMs })
  const rest = oldestFirst(standings.filter(({ subject }) => !subject.isAlways))
  return [
    ...standings.filter(({ subject }) => subject.isAlways).map(by(Infinity)),
    ...rest.filter(({ state }) => state !== 'passed').map(by(CHANGED_UNTIL_MS)),
    ...rest.filter(({ state }) => state === 'passed').map(by(OTHERS_UNTIL_MS)),
  ]
}

/**
 * Plans a run that records: first the subjects whose outcome with today's sources is unknown. The
 * exclusive ones come first and then the longest, so that no lane waits long for another. A subject
 * starts only if its last duration fits into the rest of the budget.
 */
export function planRecorded(standings: readonly Standing[], budgetMs: number): Planned[] {
  const secondsOf = ({ result }: Standing): number => result?.seconds ?? 0
  const rankOf = ({ isKnown, subject, form }: Standing): number =>
    (isKnown ? 2 : 0) + (subject[form]?.isExclusive ? 0 : 1)
  return standings
    .toSorted((one, other) => rankOf(one) - rankOf(other) || secondsOf(other) - secondsOf(one))
    .map((standing) => ({ standing, startByMs: budgetMs - secondsOf(standing) * 1000 }))
}

export interface Lanes<Job> {
  /** The number of jobs that run at once. */
  readonly count: number
  readonly elapsedMs: () => number
  readonly run: (job: Job) => Promise<void>
}

/** Starts the jobs in their order, and returns those that were left when all others have ended. */
export async function runInLanes<Job extends Timing>(
  jobs: readonly Job[],
  lanes: Lanes<Job>,
): Promise<Job[]> {
  const running = new Set<Promise<void>>()
  const left: Job[] = []
  for (const job of jobs) {
    const isLate = (): boolean => lanes.elapsedMs() > job.startByMs
    const othersMax = job.isExclusive ? 0 : lanes.count - 1
    while (running.size > othersMax && !isLate()) await Promise.race(running)
    if (isLate()) {
      left.push(job)
      continue
    }
    const run: Promise<void> = lanes.run(job).then(() => void running.delete(run))
    running.add(run)
    if (job.isExclusive) await run
  }
  await Promise.all(running)
  return left
}
