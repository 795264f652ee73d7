/** Finds the images for which a registry has another digest under the same tag. */
import { parseImageReference } from '@mycelium/images'
import { asksForRollback, monitorMsOf } from '../../core/status/failure-action.ts'
import { withTag } from '../../core/apply/guest-model.ts'
import { isExcluded, isMarked } from '../../core/updates/exclusion.ts'
import { ComposeFailedError } from '../../errors.ts'
import { listContainers, serviceOf } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { withJob } from '../api/job.ts'
import { findImage, pullReference, resolveTag } from '../resources/images.ts'
import { readAppliedModel, readNotes } from '../api/notes.ts'
import { prepareUpdate } from './update.ts'

/** An image whose tag has moved in its registry. */
export interface NewerImage {
  readonly name: string
  readonly services: readonly string[]
  /** Its repository and the new digest. */
  readonly reference: string
  /** The id of the new image, if the guest has pulled it before. */
  readonly id?: string
  /** True if a label of one of its services forbids scheduled updates. */
  readonly isExcluded: boolean
}

export interface ImageCheck {
  readonly newer: readonly NewerImage[]
  /** The images about which their registry has not answered. */
  readonly failures: readonly { readonly services: readonly string[]; readonly message: string }[]
  /** How many of the requests went to Docker Hub. */
  readonly hubCount: number
}

/** What `deploy.update_config` of the services says about a failed update. */
export interface UpdatePolicy {
  readonly mayDropData: boolean
  readonly monitorMs: number
}

export const isOfHub = (name: string): boolean => parseImageReference(name).registry === 'docker.io'

export async function checkImages(api: EngineApi, admitHub = (): void => {}): Promise<ImageCheck> {
  const { notes, images } = await prepareUpdate(api, () => {})
  const containers = await listContainers(api)
  const newer: NewerImage[] = []
  const failures: ImageCheck['failures'][number][] = []
  let hubCount = 0
  for (const { name } of images.filter((one) => !one.name.includes('@'))) {
    const users = containers.filter(({ Config }) => withTag(Config.Image) === withTag(name))
    if (users.length === 0) continue
    const services = [...new Set(users.map(serviceOf))]
    if (isOfHub(name) && hubCount++ === 0) admitHub()
    try {
      const reference = await resolveTag(api, name, notes.logins)
      const id = (await findImage(api, reference))?.Id
      if (users.every(({ Image }) => Image === id)) continue
      const isHeld = users.some(({ Config }) => isExcluded(Config.Labels))
      newer.push({ name, services, reference, ...(id && { id }), isExcluded: isHeld })
    } catch (error) {
      if (!(error instanceof ComposeFailedError)) throw error
      failures.push({ services, message: error.message })
    }
  }
  return { newer, failures, hubCount }
}

export async function usedImageIds(api: EngineApi): Promise<string[]> {
  return (await listContainers(api)).map(({ Image }) => Image)
}

/** Returns undefined if the tag has moved only for other platforms. */
export async function fetchNewer(
  api: EngineApi,
  { name, reference }: NewerImage,
  onProgress: (line: string) => void,
): Promise<string | undefined> {
  const { images, logins } = await readNotes(api)
  const image = images.find((one) => one.name === name)
  if (image === undefined) return undefined
  const id = await pullReference(api, image, { logins, onProgress, reference })
  // The engine does not flush a pull. A power failure would damage the image or lose its digest.
  await withJob(api, 'reads', (job) => job.run('flush'))
  const containers = await listContainers(api)
  const users = containers.filter(({ Config }) => withTag(Config.Image) === withTag(name))
  return users.every(({ Image }) => Image === id) ? undefined : id
}

/** Returns the services that scheduled updates include, and Watchtower's opt-in mode would not. */
export async function unmarkedServices(api: EngineApi): Promise<string[]> {
  const { images } = await readNotes(api)
  const containers = await listContainers(api)
  if (!containers.some(({ Config }) => isMarked(Config.Labels))) return []
  const unmarked = containers.filter(
    ({ Config: { Image, Labels } }) =>
      !isMarked(Labels) &&
      !isExcluded(Labels) &&
      images.some(({ name }) => !name.includes('@') && withTag(name) === withTag(Image)),
  )
  return [...new Set(unmarked.map(serviceOf))].sort()
}

export async function updatePolicyOf(api: EngineApi): Promise<UpdatePolicy> {
  const services = Object.values((await readAppliedModel(api))?.model.services ?? {})
  return {
    mayDropData: services.some(asksForRollback),
    monitorMs: Math.max(0, ...services.map(monitorMsOf)),
  }
}
