/** Decides from a series of observations whether a version of a project works. */
import { PATIENCE_MS, type Unanswered } from '../status/client-view.ts'
import { conditionOf } from '../status/project-health.ts'
import { QUIET_MS } from '../status/restarts.ts'
import { isAwaitingBoot, type ServiceStatus } from '../status/service-status.ts'

/** A version passes after this long without a problem. A probe reports a port within 45 s. */
const STEADY_MS_MIN = 60_000
/** A version fails if it still has a problem after this time plus the time needed to pass. */
const JUDGING_MS_MAX = 1_800_000
/** A longer gap between two observations counts as this long, since nothing is known about it. */
const GAP_MS_MAX = 30_000

/**
 * How long each kind of problem may last before the version fails. The limits are generous, because
 * a slow service may be migrating its database, which going back to the old version would damage.
 */
const TOLERATED_MS = {
  broken: 60_000,
  // One or two crashes are usual while a service waits for its database.
  crashing: QUIET_MS + PATIENCE_MS,
  'silent-port': 300_000,
  unreachable: 600_000,
  starting: Infinity,
} as const

type ProblemKind = keyof typeof TOLERATED_MS

interface Problem {
  readonly kind: ProblemKind
  readonly text: string
}

export interface Observation {
  /** The containers. They are absent if the engine does not answer. */
  readonly services: readonly ServiceStatus[] | undefined
  /** The published ports and names that the probes have not reached. */
  readonly unanswered: Unanswered
  /** True if the server of a mounted share does not answer. */
  readonly hasSilentShare?: boolean
  /** True while a boot starts the services, which still have the exit codes of the shutdown. */
  readonly isBooting?: boolean
}

export type Verdict =
  /** `pending` needs more time. `unknown` means that a cause outside the project is in the way. */
  | { readonly type: 'passed' | 'pending' | 'unknown' }
  | { readonly type: 'failed'; readonly cause: string; readonly isEngineUnreachable: boolean }

export interface JudgementInit {
  /** The services that ran before the change. They must not exit, even with code 0. */
  readonly running: readonly string[]
  /** The longest `update_config.monitor` of a service, which can lengthen the time to pass. */
  readonly monitorMs: number
}

export class Judgement {
  readonly #running: readonly string[]
  readonly #steadyMs: number
  /** For how long each kind of problem, or `none`, has been seen without a break. */
  #lastedMs = new Map<ProblemKind | 'none', number>()
  /** The time observed so far, without that in which the verdict was `unknown`. */
  #totalMs = 0
  #notedAt: number | undefined

  constructor({ running, monitorMs }: JudgementInit) {
    this.#running = running
    this.#steadyMs = Math.max(monitorMs, STEADY_MS_MIN)
  }

  /**
   * Adds an observation, and returns the verdict so far.
   * @param observation - undefined while no machine runs the guest
   * @param now - by a monotonic clock
   */
  note(observation: Observation | undefined, now: number): Verdict {
    const passedMs = Math.min(now - (this.#notedAt ?? now), GAP_MS_MAX)
    this.#notedAt = now
    const before = this.#lastedMs
    this.#lastedMs = new Map()
    if (observation === undefined || lacksShareOrGateway(observation)) return { type: 'unknown' }
    // A service that a person has stopped meanwhile does not show whether its version works.
    if (
      observation.services?.some(({ name, isStopped }) => isStopped && this.#running.includes(name))
    )
      return { type: 'unknown' }
    this.#totalMs += passedMs
    const problems = problemsOf(observation, this.#running)
    const kinds = problems.length > 0 ? problems.map(({ kind }) => kind) : (['none'] as const)
    for (const kind of kinds) this.#lastedMs.set(kind, (before.get(kind) ?? -passedMs) + passedMs)
    if ((this.#lastedMs.get('none') ?? 0) >= this.#steadyMs) return { type: 'passed' }
    const cause = [...new Set(problems.map(({ text }) => text))].join(', ')
    const hasFailed =
      problems.some(({ kind }) => (this.#lastedMs.get(kind) ?? 0) >= TOLERATED_MS[kind]) ||
      (problems.length > 0 && this.#totalMs >= JUDGING_MS_MAX + this.#steadyMs)
    if (!hasFailed) return { type: 'pending' }
    return { type: 'failed', cause, isEngineUnreachable: observation.services === undefined }
  }
}

/** Describes the first problem that a project has at this moment, if it has one. */
export function describeProblem(observation: Observation): string | undefined {
  return lacksShareOrGateway(observation)
    ? 'a share or a gateway is away'
    : problemsOf(observation, [])[0]?.text
}

/** True if a share is unreachable, or no gateway holds an address. No version is at fault then. */
function lacksShareOrGateway({ services = [], unanswered, hasSilentShare }: Observation): boolean {
  if (hasSilentShare || unanswered.unheld.length > 0) return true
  return services.some((one) => conditionOf(one) === 'waiting')
}

function problemsOf(observation: Observation, running: readonly string[]): Problem[] {
  const { services, unanswered, isBooting = false } = observation
  if (services === undefined) return [{ kind: 'unreachable', text: 'its engine does not answer' }]
  if (services.length === 0) return [{ kind: 'unreachable', text: 'it has no containers' }]
  const ofServices = services.flatMap((one) => serviceProblemOf(one, running, isBooting) ?? [])
  // A service with a problem explains why its ports do not answer, and has a limit of its own.
  if (ofServices.length > 0) return ofServices
  const silent = [...unanswered.silent, ...unanswered.late]
  return silent.map((label) => ({ kind: 'silent-port', text: `${label} does not answer` }))
}

function serviceProblemOf(
  service: ServiceStatus,
  running: readonly string[],
  isBooting: boolean,
): Problem | undefined {
  const { name, state, exitCode, isStopped } = service
  const problem = (kind: ProblemKind, what: string): Problem => ({ kind, text: `${name} ${what}` })
  // `ps` counts past restarts for ten minutes. Here, only the present state counts.
  const { restarts: _, ...present } = service
  const isYetToStart = isAwaitingBoot(service) || (isBooting && state === 'exited' && !isStopped)
  const condition = isYetToStart ? 'starting' : conditionOf(present)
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
