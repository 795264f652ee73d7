import type { AbortOptions, MonotonicMs, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { DISTRUST_MS } from './constants.ts'
import { nodesOf, type ProcessDefinition } from './core/definition.ts'
import { type Candidate, planStep, rankCandidates } from './core/placement.ts'
import { type ProcessReport, reportOn } from './core/process-report.ts'
import type { HostContext } from './host-context.ts'

const POLL_INTERVAL_MS = 1_000
/** After this gap between two checks of a process, earlier faults no longer count. */
const UNWATCHED_MS_MAX = 10_000

/** Since when each replica of a process has been silent or failed. */
interface Faults {
  readonly checkedAt: MonotonicMs
  readonly since: ReadonlyMap<NodeId, MonotonicMs>
}

/**
 * Replaces the lost replicas of all processes. It has its own loop, because the library also runs
 * without the component and its `ReconcileLoop`.
 */
export class Manager {
  readonly #context: HostContext
  readonly #replaceAfterMs: number
  readonly #faults = new Map<string, Faults>()

  constructor(context: HostContext, replaceAfterMs: number) {
    this.#context = context
    this.#replaceAfterMs = replaceAfterMs
  }

  /** Manages all processes whenever this node is the manager, until the host stops. */
  async run(): Promise<void> {
    const { signal, clock, definitions, policy, logger } = this.#context
    while (!signal.aborted) {
      for (const id of this.#faults.keys()) if (!definitions.get(id)) this.#faults.delete(id)
      const steps = (policy.isManager() ? definitions.all : []).map((definition) =>
        this.step(definition, { signal }).catch((error: unknown) => {
          const fields = { process: definition.name, error: String(error) }
          logger.log('debug', 'a process was not managed', fields)
        }),
      )
      await Promise.all(steps)
      await pause(POLL_INTERVAL_MS, signal, clock)
    }
  }

  /** Asks each replica for its status. One that does not answer in time is left out. */
  async inspect(definition: ProcessDefinition): Promise<ProcessReport> {
    const { network, signal } = this.#context
    const answers = await Promise.all(
      nodesOf(definition).map(async (node) => {
        const status = await network.statusOf(node, definition.id, signal)
        return status ? [[node, status] as const] : []
      }),
    )
    return reportOn(definition, new Map(answers.flat()))
  }

  sparesFor(definition: ProcessDefinition): Candidate[] {
    const { policy, definitions } = this.#context
    return rankCandidates(policy.candidates(), definition, definitions.all)
  }

  /** Inspects a process, and makes the next change that it needs. */
  async step(definition: ProcessDefinition, options: AbortOptions): Promise<ProcessReport> {
    const { policy, definitions, clock, logger } = this.#context
    const report = await this.inspect(definition)
    for (const finding of report.outvoted) {
      if (clock.unixMs() - finding.atMs < DISTRUST_MS) await policy.report(definition.name, finding)
    }
    const { since } = this.#noteFaults(report)
    const change = planStep(definition, {
      statuses: report.statuses,
      isLost: (node) => {
        const absence = policy.absenceOf(node)
        const faultyMs = clock.now() - (since.get(node) ?? Infinity)
        return absence ? absence === 'leaving' : faultyMs >= this.#replaceAfterMs
      },
      isDistrusted: (node) => policy.isDistrusted(node),
      spares: () => this.sparesFor(definition),
    })
    if (change === undefined) return report
    const decide = ({ generation }: ProcessDefinition): typeof change | undefined =>
      generation === definition.generation ? change : undefined
    const { name, replicas, generation } = await definitions.change(definition, decide, options)
    const added = replicas.find(({ node }) => !nodesOf(definition).includes(node))
    if (added) {
      const fields = { process: name, node: added.replaces, problems: report.problems }
      logger.log('warn', 'a replica will be replaced', fields)
    }
    const joined = definition.replicas.find(({ role }) => role === 'joining')
    if (joined && replicas.some(({ role }) => role === 'leaving')) {
      const fields = { process: name, from: joined.replaces, to: joined.node, generation }
      logger.log('info', 'a replica was replaced', fields)
    }
    return report
  }

  #noteFaults({ definition, statuses }: ProcessReport): Faults {
    const now = this.#context.clock.now()
    const before = this.#faults.get(definition.id)
    const known = before && now - before.checkedAt < UNWATCHED_MS_MAX ? before.since : undefined
    const faulty = nodesOf(definition).filter(
      (node) => (statuses.get(node)?.state ?? 'failed') === 'failed',
    )
    const faults = {
      checkedAt: now,
      since: new Map(faulty.map((node) => [node, known?.get(node) ?? now])),
    }
    this.#faults.set(definition.id, faults)
    return faults
  }
}
