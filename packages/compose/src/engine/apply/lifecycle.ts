/** Stops and starts the services of a deployed project. */
import { bootScript, type Roster, UP, withDependencies } from '../../core/apply/guest-scripts.ts'
import { PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import { checkServices } from '../../core/status/service-status.ts'
import { NoServiceError } from '../../errors.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { withJob } from '../api/job.ts'
import { readNotes, readRoster } from '../api/notes.ts'
import { runCompose } from './run-compose.ts'
import { findWaitingServices } from '../resources/shares.ts'

const WORDS = { stop: ['stop'], restart: ['restart'], start: UP }

/** @throws {NoServiceError} before the first deploy */
export async function deployedRoster(api: EngineApi): Promise<Roster> {
  const roster = await readRoster(api)
  if (Object.keys(roster.services).length > 0) return roster
  throw new NoServiceError('the project has no services yet: deploy it first')
}

/**
 * Stops, restarts or starts services.
 * @param given - empty for all
 */
export async function switchServices(
  api: EngineApi,
  verb: 'stop' | 'restart' | 'start',
  given: readonly string[],
): Promise<void> {
  const known = Object.keys((await deployedRoster(api)).services)
  checkServices(given, { known })
  // A service that starts alone must still be reachable by HTTPS.
  const needsProxy = verb === 'start' && given.length > 0 && known.includes(PROXY_SERVICE)
  const names = needsProxy ? [...given, PROXY_SERVICE] : given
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
