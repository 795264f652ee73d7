/** Waits for the outcome of a deploy in the services that ask for a rollback, or start first. */
import { setTimeout } from 'node:timers/promises'
import { replicasOf } from '../../core/model/project-source.ts'
import type { AppliedModel } from '../../core/model/applied-model.ts'
import {
  asksForRollback,
  monitorMsOf,
  outputLine,
  verdictOn,
} from '../../core/status/failure-action.ts'
import { type Container, listContainers, serviceOf } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { readAppliedModel, readRoster } from '../api/notes.ts'

/** The wait polls, because no event marks the end of `monitor`. */
const POLL_INTERVAL_MS = 500

/** Resolves with a line for each service that has failed. Stopped services are left out. */
export async function awaitHealthy(
  api: EngineApi,
  onProgress: (line: string) => void,
): Promise<string[]> {
  const applied = await readAppliedModel(api)
  const asking = Object.entries(applied?.model.services ?? {}).filter(
    ([, service]) => asksForRollback(service) && replicasOf(service) > 0,
  )
  if (applied === undefined || asking.length === 0) return []
  return await awaitContainers(api, { applied, names: asking.map(([name]) => name), onProgress })
}

interface Awaited {
  readonly applied: AppliedModel
  readonly names: readonly string[]
  /** Selects the containers of these services that count. @default all */
  readonly isNew?: (container: Container) => boolean
  readonly onProgress: (line: string) => void
}

/** Like {@link awaitHealthy}, for the named services. */
export async function awaitContainers(
  api: EngineApi,
  { applied, names, isNew = () => true, onProgress }: Awaited,
): Promise<string[]> {
  const asking = Object.entries(applied.model.services).filter(([name]) => names.includes(name))
  const problems = new Map<string, string>()
  const firstCounts = new Map<string, number>()
  for (let reported = ''; ;) {
    // Read the guest's time first, so that a container has lasted at least until then.
    const nowMs = Date.parse(await api.header('GET /_ping', {}, 'date'))
    const containers = (await listContainers(api)).filter(isNew)
    const { stopped } = await readRoster(api)
    const pending = new Set<string>()
    for (const [name, service] of asking) {
      if (stopped.includes(name) || problems.has(name)) continue
      const own = containers.filter((one) => serviceOf(one) === name)
      if (own.length === 0) problems.set(name, 'it has no container')
      for (const { Id, RestartCount, State } of own) {
        if (!firstCounts.has(Id)) firstCounts.set(Id, RestartCount)
        const verdict = verdictOn({
          ...{ state: State.Status, exitCode: State.ExitCode },
          ...(State.Health && { health: State.Health.Status }),
          hasCrashed: RestartCount > firstCounts.get(Id)!,
          hasLasted: nowMs - Date.parse(State.StartedAt) >= monitorMsOf(service),
          output: outputLine(State.Health?.Log?.at(-1)?.Output ?? '', applied),
        })
        if (verdict === 'pending') pending.add(name)
        else if (verdict !== 'passed') problems.set(name, verdict.problem)
      }
    }
    if (pending.size === 0) break
    const awaited = [...pending].join(', ')
    if (awaited !== reported) onProgress(`waiting for ${awaited} to be healthy`)
    reported = awaited
    await setTimeout(POLL_INTERVAL_MS)
  }
  return [...problems].map(([name, problem]) => `${name}: ${problem}`).sort()
}
