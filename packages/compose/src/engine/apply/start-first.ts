/** Replaces a service behind the proxy without a failed request. */
import { replicasOf } from '../../core/model/project-source.ts'
import type { AppliedModel } from '../../core/model/applied-model.ts'
import { REPLACE, UP } from '../../core/apply/guest-scripts.ts'
import { PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import { ROUTED_LABEL } from './proxy-service.ts'
import { asksToStartFirst, whyStopsFirst } from '../../core/https/start-first.ts'
import { ComposeFailedError } from '../../errors.ts'
import { awaitContainers } from './await-healthy.ts'
import { type Container, findStale, listContainers, serviceOf } from '../resources/containers.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import type { Job } from '../api/job.ts'
import { readAppliedModel, readRoster } from '../api/notes.ts'
import { runInProxy } from './proxy.ts'
import { type Reporting, runCompose } from './run-compose.ts'

/** How long the old containers may finish their requests before they are stopped. */
const DRAIN_SECONDS_MAX = 30
/** The engine resolves this many digits of a container's id as its name. */
const SHORT_ID_LENGTH = 12
const ANONYMOUS_VOLUME = /^[\da-f]{64}$/

/**
 * Replaces the outdated services. Those with `order: start-first` keep running until `start` has
 * brought up all others, so that a new version finds its dependencies ready.
 */
export async function replaceStale(
  job: Job,
  definitions: Readonly<Record<string, string>>,
  reporting: Reporting,
  start: () => Promise<void>,
): Promise<void> {
  await job.run('await_boot')
  const stale = await findStale(job.api, definitions)
  const applied =
    stale.length > 0 && PROXY_SERVICE in definitions && (await readAppliedModel(job.api))
  const later = applied ? await findStartingFirst(job.api, { applied, stale }, reporting) : []
  const now = stale.filter((name) => !later.includes(name))
  if (now.length > 0) await runCompose(job, [...REPLACE, ...now], reporting)
  await start()
  if (applied) for (const name of later) await startFirst(job, { applied, name }, reporting)
}

async function findStartingFirst(
  api: EngineApi,
  { applied: { model }, stale }: { applied: AppliedModel; stale: readonly string[] },
  { onProgress }: Reporting,
): Promise<string[]> {
  const routed = model.services[PROXY_SERVICE]?.labels?.[ROUTED_LABEL]?.split(' ') ?? []
  const { stopped } = await readRoster(api)
  const found: string[] = []
  for (const name of stale) {
    const service = model.services[name] ?? {}
    if (!asksToStartFirst(service) || replicasOf(service) === 0) continue
    const own = await containersOf(api, name)
    const isServing =
      own.some(serves) && ![name, PROXY_SERVICE].some((one) => stopped.includes(one))
    const hasOwnData = own.some(({ Mounts }) =>
      Mounts.some(({ Name = '' }) => ANONYMOUS_VOLUME.test(Name)),
    )
    const why = hasOwnData
      ? 'a second container would not have its anonymous volume'
      : whyStopsFirst(model, name, routed)
    if (why) onProgress(`${name} stops before it is replaced: ${why}`)
    if (why || !isServing) continue
    // After an interrupted update, Compose might keep a container that is not ready.
    if (own.length > replicasOf(service))
      await remove(
        api,
        own.filter((one) => !serves(one)),
      )
    found.push(name)
  }
  return found
}

async function startFirst(
  job: Job,
  { applied, name }: { readonly applied: AppliedModel; readonly name: string },
  reporting: Reporting,
): Promise<void> {
  const { api } = job
  const pin = (to: readonly Container[]): Promise<string> =>
    runInProxy(api, 'pin', name, ...to.slice(0, 1).map(({ Id }) => Id.slice(0, SHORT_ID_LENGTH)))
  const old = await containersOf(api, name)
  const isNew = ({ Id }: Container): boolean => old.every((one) => one.Id !== Id)
  const count = old.length + replicasOf(applied.model.services[name] ?? {})
  await pin(old.filter(serves))
  try {
    await runCompose(job, [...UP, '--no-deps', `--scale=${name}=${count}`, '--', name], reporting)
    const [problem] = await awaitContainers(api, { ...reporting, applied, names: [name], isNew })
    // A container that has completed passes that check, but it cannot take requests.
    const ended = (await containersOf(api, name)).find(
      (one) => isNew(one) && one.State.Status === 'exited',
    )
    const why = problem ?? (ended && `${name}: it has exited with code ${ended.State.ExitCode}`)
    if (why) throw new ComposeFailedError(`${why}. Its old version keeps running`)
  } catch (error) {
    await remove(api, (await containersOf(api, name)).filter(isNew))
    await pin([])
    throw error
  }
  await pin((await containersOf(api, name)).filter(isNew))
  reporting.onProgress(`the new ${name} takes requests, while the old one finishes its own`)
  const addresses = old.flatMap(({ NetworkSettings }) =>
    Object.values(NetworkSettings?.Networks ?? {}).map(({ IPAddress }) => `addr=${IPAddress}:`),
  )
  await runInProxy(api, 'drain', `${DRAIN_SECONDS_MAX}`, addresses.join('\n'))
  await remove(api, old)
  await pin([])
}

const serves = ({ State }: Container): boolean =>
  State.Status === 'running' && (State.Health?.Status ?? 'healthy') === 'healthy'

async function containersOf(api: EngineApi, service: string): Promise<Container[]> {
  return (await listContainers(api)).filter((one) => serviceOf(one) === service)
}

async function remove(api: EngineApi, containers: readonly Container[]): Promise<void> {
  for (const { Id } of containers) {
    await api.call(`POST /containers/${Id}/stop`).catch(unless(404))
    await api.call(`DELETE /containers/${Id}`, { query: { force: '1' } }).catch(unless(404, 409))
  }
}
