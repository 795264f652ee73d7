/** Decides from a series of observations whether a version of a project works. */
import { PATIENCE_MS, type Unanswered } from '../status/client-view.ts'
import { conditionOf } from '../status/project-health.ts'
import { QUIET_MS } from '../status/restarts.ts'
import { isAwaitingBoot, type ServiceStatus } from '../status/service-status.ts'

/** All must be well for this long. A probe needs up to 45 s to report a silent port. */
const STEADY_MS_MIN = 60_000
/** A version that has not been steady by then, plus its `monitor`, has failed. */
const JUDGING_MS_MAX = 1_800_000
/** A longer gap between two observations counts as this, since nothing is known about it. */
const GAP_MS_MAX = 30_000

/** How long each kind of problem may last. A return in the middle of a migration does harm. */
const LIMITS_MS = {
  broken: 60_000,
  // One or two crashes are usual while a service waits for its database.
  crashing: QUIET_MS + PATIENCE_MS,
  silent: 300_000,
  unreachable: 600_000,
  starting: Infinity,
} as const

type ProblemKind = keyof typeof LIMITS_MS

interface Problem {
  readonly kind: ProblemKind
  readonly text: string
}

export interface Observation {
  /** The containers. They are absent if the engine does not answer. */
  readonly services: readonly ServiceStatus[] | undefined
  readonly unanswered: Unanswered
  /** True if the server of a mounted share does not answer. */
  readonly hasSilentShare?: boolean
  /** True while a boot starts the services, which still have the exit codes of the shutdown. */
  readonly isBooting?: boolean
}

export type Verdict =
  /** With `unknown`, something outside the project hides whether it works. */
  | { readonly type: 'passed' | 'pending' | 'unknown' }
  | { readonly type: 'failed'; readonly cause: string; readonly isUnseen: boolean }

export interface JudgementInit {
  /** The services that must not end, even with success. */
  readonly running: readonly string[]
  readonly monitorMs: number
}

export class Judgement {
  readonly #running: readonly string[]
  readonly #steadyMs: number
  /** For how long each kind of problem, or `none`, has been seen without a break. */
  #lastedMs = new Map<ProblemKind | 'none', number>()
  #totalMs = 0
  #notedAt: number | undefined

  constructor({ running, monitorMs }: JudgementInit) {
    this.#running = running
    this.#steadyMs = Math.max(monitorMs, STEADY_MS_MIN)
  }

  /**
   * @param seen - undefined while no machine runs the guest
   * @param now - by a monotonic clock
   */
  note(seen: Observation | undefined, now: number): Verdict {
    const passedMs = Math.min(now - (this.#notedAt ?? now), GAP_MS_MAX)
    this.#notedAt = now
    const before = this.#lastedMs
    this.#lastedMs = new Map()
    if (seen === undefined || isHidden(seen)) return { type: 'unknown' }
    // A service that a person has stopped meanwhile does not show whether its version works.
    if (seen.services?.some(({ name, isStopped }) => isStopped && this.#running.includes(name)))
      return { type: 'unknown' }
    this.#totalMs += passedMs
    const problems = problemsOf(seen, this.#running)
    const kinds = problems.length > 0 ? problems.map(({ kind }) => kind) : (['none'] as const)
    for (const kind of kinds) this.#lastedMs.set(kind, (before.get(kind) ?? -passedMs) + passedMs)
    if ((this.#lastedMs.get('none') ?? 0) >= this.#steadyMs) return { type: 'passed' }
    const cause = [...new Set(problems.map(({ text }) => text))].join(', ')
    const isOver =
      problems.some(({ kind }) => (this.#lastedMs.get(kind) ?? 0) >= LIMITS_MS[kind]) ||
      (problems.length > 0 && this.#totalMs >= JUDGING_MS_MAX + this.#steadyMs)
    if (!isOver) return { type: 'pending' }
    return { type: 'failed', cause, isUnseen: seen.services === undefined }
  }
}

/** Returns what keeps a project from being well at this moment, if anything. */
export function complaintOf(seen: Observation): string | undefined {
  return isHidden(seen) ? 'a share or a gateway is away' : problemsOf(seen, [])[0]?.text
}

/** True if a share or a gateway is away, which is not the fault of a version. */
function isHidden({ services = [], unanswered, hasSilentShare }: Observation): boolean {
  if (hasSilentShare || unanswered.unheld.length > 0) return true
  return services.some((one) => conditionOf(one) === 'waiting')
}

function problemsOf(seen: Observation, running: readonly string[]): Problem[] {
  const { services, unanswered, isBooting = false } = seen
  if (services === undefined) return [{ kind: 'unreachable', text: 'its engine does not answer' }]
  if (services.length === 0) return [{ kind: 'unreachable', text: 'it has no containers' }]
  const ofServices = services.flatMap((one) => serviceProblemOf(one, running, isBooting) ?? [])
  // A service that is not ready explains the silence, and has a limit of its own.
  if (ofServices.length > 0) return ofServices
  const silent = [...unanswered.silent, ...unanswered.late]
  return silent.map((label) => ({ kind: 'silent', text: `${label} does not answer` }))
}

function serviceProblemOf(
  service: ServiceStatus,
  running: readonly string[],
  isBooting: boolean,
): Problem | undefined {
  const { name, state, exitCode, isStopped } = service
  const problem = (kind: ProblemKind, what: string): Problem => ({ kind, text: `${name} ${what}` })
  // Crashes that have stopped count for ten minutes in `ps`, but not here.
  const { restarts: _, ...present } = service
  const isDue = isAwaitingBoot(service) || (isBooting && state === 'exited' && !isStopped)
  const condition = isDue ? 'starting' : conditionOf(present)
  switch (condition) {
    case 'failed':
      return problem('broken', `has exited with code ${exitCode ?? 'unknown'}`)
    case 'unhealthy':
    case 'paused':
      return problem('broken', `is ${condition}`)
    case 'done':
      return running.includes(name) ? problem('broken', 'has exited') : undefined
    case 'restarting':
      return problem('crashing', 'keeps restarting')
    case 'starting':
    case 'waiting':
      return problem('starting', 'is not ready')
    case 'running':
    case 'healthy':
    case 'stopped':
      return undefined
  }
}
