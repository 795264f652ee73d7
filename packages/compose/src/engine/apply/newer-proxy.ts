/** Gives a deployed project the proxy that a deploy by this release would give it. */
import { guestModel } from '../../core/apply/guest-model.ts'
import { composeScript } from '../../core/apply/guest-scripts.ts'
import { PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import { withProxy } from './proxy-service.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { runningVersion, type Versions } from '../../core/apply/versions.ts'
import { digest } from '../api/digest.ts'
import type { EngineApi } from '../api/engine-api.ts'
import type { Job } from '../api/job.ts'
import { type Notes, readAppliedModel } from '../api/notes.ts'
import { findSource } from './versions.ts'

/** Returns the running source with that proxy, or undefined if it has no other one. */
export async function withNewerProxy(
  api: EngineApi,
  versions: Versions | undefined,
): Promise<ProjectSource | undefined> {
  const source = versions && (await findSource(api, runningVersion(versions)))
  if (source?.https?.isPassedThrough !== false) return undefined
  const renewed = withProxy(source)
  const [former, present] = [source, renewed].map(({ model }) => model.services[PROXY_SERVICE])
  return digest(former) === digest(present) ? undefined : renewed
}

/**
 * Stores the proxy of `source` in the model that Compose runs, and returns the notes. Its container
 * is then outdated. No other service changes, and those that are stopped stay so.
 */
export async function defineProxy(job: Job, source: ProjectSource, old: Notes): Promise<Notes> {
  const wanted = guestModel(source, old.files, digest)
  const { name, model, environment } = (await readAppliedModel(job.api))!
  const services = { ...model.services, [PROXY_SERVICE]: wanted.model.services[PROXY_SERVICE]! }
  const definitions = { ...old.definitions, [PROXY_SERVICE]: wanted.definitions[PROXY_SERVICE]! }
  const notes = { ...old, definitions }
  await job.save({
    compose: composeScript(name, { ...model, services }, environment),
    notes: JSON.stringify(notes),
  })
  return notes
}
