/** Mounts and unmounts a project's shares in its guest, and reports those that are missing. */
import { OWN_FOLDER, type Roster, TURN_FOLDER } from '../../core/apply/guest-scripts.ts'
import type { ServiceStatus } from '../../core/status/service-status.ts'
import { problemsIn, sharesScript } from '../../core/shares/mount-script.ts'
import {
  MOUNTED_FOLDER,
  mountPointOf,
  type ShareMount,
  shareNameOf,
  SHARES_FOLDER,
} from '../../core/model/share-mount.ts'
import { ComposeFailedError } from '../../errors.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { type Job, withJob } from '../api/job.ts'
import { readGuestFile } from '../api/notes.ts'

/** The output of the last attempt to mount. The boot script writes it too. */
const PROBLEMS_FILE = `${TURN_FOLDER}/shares`
/** The last unmount of a share talks to its server, which may be gone. */
const UNMOUNT_SECONDS_MAX = '20'

/**
 * Drafts the script that mounts the shares, and runs it, before any service is changed.
 *
 * @param before - the keys of the last deploy
 * @returns the drafts to commit
 * @throws {ComposeFailedError} if a share cannot be mounted, or lacks a path
 */
export async function mountShares(
  writer: Job,
  mounts: readonly ShareMount[],
  before: readonly string[],
): Promise<string[]> {
  if (mounts.length + before.length === 0) return []
  await writer.draft('shares', sharesScript(mounts))
  await withJob(writer.api, 'mounts', async (job) => {
    const [failed] = problemsIn(await job.run('sh', `${OWN_FOLDER}/shares.next`))
    if (failed) {
      throw new ComposeFailedError(
        `the share ${shareNameOf(failed[0])} cannot be mounted: ${failed[1]}. Check its URL and ` +
          "credentials, and that the NAS allows the project's address, which mycelium lan shows",
      )
    }
    await job.run('mkdir', '-p', SHARES_FOLDER)
    for (const { key, paths } of mounts) {
      // The link of a running service must never be missing, and the same one may exist already.
      await job.attempt(['ln', '-sn', `${MOUNTED_FOLDER}/${key}`, `${SHARES_FOLDER}/${key}`])
      for (const path of paths) await checkPath(job, key, path)
    }
    await job.write(PROBLEMS_FILE, '')
  })
  return ['shares']
}

/** A missing directory is not created, since it may mean that the NAS has lost its own disk. */
async function checkPath(job: Job, key: string, path: string): Promise<void> {
  if ((await job.attempt(['test', '-e', `${SHARES_FOLDER}/${key}${path}`])).isDone) return
  throw new ComposeFailedError(
    `the share ${shareNameOf(key)} has no ${path.slice(1)} that the guest may see. ` +
      'Create it on the NAS, or check its permissions',
  )
}

export async function unmountShares(api: EngineApi, keys: readonly string[]): Promise<void> {
  if (keys.length === 0) return
  await withJob(api, 'mounts', async (job) => {
    for (const key of keys) {
      await job.run('rm', '-f', `${SHARES_FOLDER}/${key}`, `${MOUNTED_FOLDER}/${key}`)
      // It fails for a share that this boot has never mounted.
      const unmount = ['umount', '-l', mountPointOf(key)]
      await job.attempt(['timeout', '-s', 'KILL', UNMOUNT_SECONDS_MAX, ...unmount])
    }
  })
}

/** Tries to mount the shares, and returns the services that the boot script has to start later. */
export async function findWaitingServices(api: EngineApi, { shares }: Roster): Promise<string[]> {
  if (shares === undefined) return []
  return await withJob(api, 'mounts', async (job) => {
    const lines = await job.run('sh', `${OWN_FOLDER}/shares`)
    await job.write(PROBLEMS_FILE, lines.join('\n'))
    const problems = problemsIn(lines)
    return Object.keys(shares).filter((name) => shares[name]?.some((key) => problems.has(key)))
  })
}

/** Adds `waitsFor` to the services that cannot start because a share is not mounted. */
export async function withAwaitedShares(
  api: EngineApi,
  services: ServiceStatus[],
  { shares }: Roster,
): Promise<ServiceStatus[]> {
  if (shares === undefined) return services
  const reader = { label: 'mycelium-turn', folder: TURN_FOLDER }
  const text = await readGuestFile(api, reader, PROBLEMS_FILE)
  const problems = text === undefined ? undefined : problemsIn(text.split('\n'))
  return services.map((service) => {
    const key = shares[service.name]?.find((one) => problems?.has(one) ?? true)
    if (key === undefined || service.state === 'running' || service.isStopped) return service
    const problem = problems?.get(key)
    return { ...service, waitsFor: { share: shareNameOf(key), ...(problem && { problem }) } }
  })
}
