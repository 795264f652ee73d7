/** Asks for newer images and a newer system, and stores the answers. */
import { messageOf } from '@mycelium/interface/errors'
import { within } from '@mycelium/interface/system'
import { countedRequests } from '../../core/updates/schedule.ts'
import type { ImageCheck, NewerImage } from '../../engine/newer-images.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withReadyEngine } from '../engine-access.ts'
import type { ProjectRecord } from '../store.ts'
import type { ImagesCheck, ProjectUpdates } from './schemas.ts'
import { changeUpdates } from './store.ts'

/** How long registries, or Debian's servers, have to answer. */
const CHECK_MS_MAX = 600_000

/** It needs the project's lock, because it writes the engine's settings for registries. */
export async function checkImages(
  context: Context,
  record: ProjectRecord,
  call: Call,
): Promise<ImageCheck> {
  const found = await within(CHECK_MS_MAX, call.signal, (signal) =>
    withReadyEngine(context, record, { ...call, signal }, (engine) => {
      call.waitFor(`the registries of ${record.name}`)
      return engine.checkImages({ signal })
    }),
  )
  await countHubRequests(context, found.hubCount, call)
  const at = context.clock.unixMs()
  const noted = (now: ProjectUpdates) => ({ check: { at, ...summaryOf(found, now) } })
  await changeUpdates(context.records, record, noted, call)
  return found
}

export function summaryOf(
  { newer, failures }: Omit<ImageCheck, 'hubCount'>,
  { rejected = [] }: ProjectUpdates,
): Omit<ImagesCheck, 'at'> {
  const servicesOf = (images: readonly Pick<NewerImage, 'services'>[]): string[] => [
    ...new Set(images.flatMap(({ services }) => services)),
  ]
  return {
    newer: servicesOf(newer),
    excluded: servicesOf(newer.filter(({ isExcluded }) => isExcluded)),
    failed: servicesOf(newer.filter(({ id = '' }) => rejected.includes(id))),
    unknown: servicesOf(failures),
  }
}

export async function countHubRequests(
  { updates, clock }: Context,
  count: number,
  call: Call,
): Promise<void> {
  if (count === 0) return
  const at = clock.unixMs()
  await updates.change(
    ({ hubRequests }) => ({ hubRequests: [...countedRequests(hubRequests, at), { at, count }] }),
    call,
  )
}

/** Returns the `packages` of the newest system. A failure is stored too. */
export async function checkSystem({ updates, vmSystems, clock }: Context, call: Call) {
  const at = clock.unixMs()
  call.waitFor("Debian's lists of packages")
  try {
    const packages = await within(CHECK_MS_MAX, call.signal, (signal) =>
      vmSystems.findNewest({ signal }),
    )
    await updates.change(() => ({ systemCheck: { at }, newestSystem: { packages, at } }), call)
    return packages
  } catch (error) {
    await updates.change(() => ({ systemCheck: { at, failure: messageOf(error) } }), call)
    throw error
  }
}
