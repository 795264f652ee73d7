/** Stops, starts and updates a deployed project. */
import { bootScript, type Roster, UP, withDependencies } from '../core/guest-scripts.ts'
import { checkServices, serviceChanges, type ServiceStatus } from '../core/service-status.ts'
import { NoServiceError } from '../errors.ts'
import { findStale, listServices } from './containers.ts'
import type { EngineApi } from './engine-api.ts'
import { findImage, pull } from './images.ts'
import { withJob } from './job.ts'
import { readNotes, readRoster } from './notes.ts'
import { removeOldImages } from './old-images.ts'
import { configureRegistries } from './registries.ts'
import { replaceStale, runCompose } from './run-compose.ts'
import { findWaitingServices } from './shares.ts'

const WORDS = { stop: ['stop'], restart: ['restart'], start: UP }

async function deployedRoster(api: EngineApi): Promise<Roster> {
  const roster = await readRoster(api)
  if (Object.keys(roster.services).length > 0) return roster
  throw new NoServiceError('the project has no services yet: deploy it first')
}

/**
 * Stops, restarts or starts services.
 * @param names - empty for all
 */
export async function switchServices(
  api: EngineApi,
  verb: 'stop' | 'restart' | 'start',
  names: readonly string[],
): Promise<void> {
  checkServices(names, { known: Object.keys((await deployedRoster(api)).services) })
  await withJob(api, 'writes', async (job) => {
    const roster = await readRoster(api)
    const named = names.length > 0 ? names : Object.keys(roster.services)
    const touched = verb === 'start' ? withDependencies(roster, named) : named
    const others = roster.stopped.filter((name) => !touched.includes(name))
    await job.save({
      boot: bootScript({ ...roster, stopped: verb === 'stop' ? [...others, ...touched] : others }),
    })
    const secrets = Object.values((await readNotes(api)).passwords)
    const waiting = verb === 'stop' ? [] : await findWaitingServices(api, roster)
    const able = touched.filter((name) => !waiting.includes(name))
    const words = [...WORDS[verb], '--', ...(waiting.length === 0 ? names : able)]
    if (able.length > 0) await runCompose(job, words, { secrets, onProgress: () => {} })
    await job.run('flush')
  })
}

export async function update(
  api: EngineApi,
  onProgress: (line: string) => void,
): Promise<{ changes: string[] }> {
  await deployedRoster(api)
  const { images, logins, registries, passwords, definitions, deployedImages } =
    await readNotes(api)
  await configureRegistries(api, registries)
  for (const image of images) {
    const isLocal = (await findImage(api, image.name))?.RepoDigests.length === 0
    if (isLocal || image.policy === 'never')
      onProgress(`${image.name} is not from a registry, so it is not updated`)
    else await pull(api, image, { logins, onProgress })
  }
  const before = await listServices(api)
  // An interrupted update also leaves services that are created but not started.
  const unstarted = (services: readonly ServiceStatus[]): string[] =>
    services
      .filter(({ state, isStopped }) => state === 'created' && !isStopped)
      .map(({ name }) => name)
  if ([...(await findStale(api, definitions)), ...unstarted(before)].length === 0)
    return { changes: [] }
  await withJob(api, 'writes', async (job) => {
    const reporting = { onProgress, secrets: Object.values(passwords) }
    await replaceStale(job, definitions, reporting)
    const names = unstarted(await listServices(api))
    if (names.length > 0) await runCompose(job, [...UP, '--no-deps', '--', ...names], reporting)
    // Only untagged images go, since a deploy that failed may have brought others.
    const { last = [], previous = [] } = deployedImages ?? {}
    await removeOldImages(api, { last: [...last, ...previous] }, onProgress)
    await job.run('flush')
  })
  return { changes: serviceChanges({ before, after: await listServices(api) }) }
}
