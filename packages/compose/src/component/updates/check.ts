/** Asks for newer images and a newer system, and stores the answers. */
import { ConflictError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { within } from '@mycelium/interface/system'
import type { Payer } from '../../core/fair-share.ts'
import { countedRequests, hubObstacleOf } from '../../core/updates/schedule.ts'
import { watchAfter } from '../../core/updates/security.ts'
import type { ImageCheck, NewerImage } from '../../engine/apply/newer-images.ts'
import type { Call } from '../call.ts'
import type { Context } from '../context.ts'
import { withReadyEngine } from '../guest/engine-access.ts'
import type { ProjectRecord } from '../store.ts'
import type { ImagesCheck, ProjectUpdates } from '../schemas/updates.ts'
import { changeUpdates } from '../update-store.ts'

/** How long registries, or Debian's servers, have to answer. */
const CHECK_MS_MAX = 600_000

interface WantedCheck {
  readonly record: ProjectRecord
  /** Who is charged for the requests to Docker Hub. */
  readonly payer: Payer
  /** True if it goes ahead although the payer's share is used up. */
  readonly isUnlimited?: boolean
}

/**
 * It needs the project's lock, because it writes the engine's settings for registries. Rejects
 * with `ERR_NODE_CONFLICT` if it would have to ask Docker Hub, and the payer's share is used up.
 */
export async function checkImages(
  context: Context,
  { record, payer, isUnlimited = false }: WantedCheck,
  call: Call,
): Promise<ImageCheck> {
  const { hubRequests } = await context.updates.read(call)
  const admitHub = (): void => {
    const obstacle = hubObstacleOf({ payer }, hubRequests, context.clock.unixMs())
    if (obstacle !== undefined && !isUnlimited) throw new ConflictError(obstacle)
  }
  const found = await within(CHECK_MS_MAX, call.signal, (signal) =>
    withReadyEngine(context, record, { ...call, signal }, (engine) => {
      call.waitFor(`the registries of ${record.name}`)
      return engine.checkImages({ signal, admitHub })
    }),
  )
  await countHubRequests(context, { payer, count: found.hubCount }, call)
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
  charge: { readonly payer: Payer; readonly count: number },
  call: Call,
): Promise<void> {
  if (charge.count === 0) return
  const at = clock.unixMs()
  await updates.change(
    ({ hubRequests }) => ({
      hubRequests: [...countedRequests(hubRequests, at), { at, ...charge }],
    }),
    call,
  )
}

/** Returns the `packages` of the newest system. A failure is stored too. */
export async function checkSystem({ updates, vmSystems, clock }: Context, call: Call) {
  const at = clock.unixMs()
  call.waitFor("Debian's lists of packages")
  try {
    let files: readonly string[] = []
    const packages = await within(CHECK_MS_MAX, call.signal, (signal) =>
      vmSystems.findNewest({ signal, onSecurityFiles: (names) => void (files = names) }),
    )
    const found = { systemCheck: { at }, newestSystem: { packages, at } }
    await updates.change(
      (now) => ({ ...found, security: watchAfter(now.security, files, at) }),
      call,
    )
    return packages
  } catch (error) {
    await updates.change(() => ({ systemCheck: { at, failure: messageOf(error) } }), call)
    throw error
  }
}
