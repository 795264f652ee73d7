/** Removes the images that a project no longer needs. */
import { imageNames } from '../../core/apply/guest-model.ts'
import {
  baseImagesIn,
  type DeployedImages,
  dockerfilesOf,
  IMAGE_LINE,
} from '../../core/apply/old-images.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import { findImage } from '../resources/images.ts'
import { type Job, TOOLS_IMAGE } from '../api/job.ts'
import type { Notes } from '../api/notes.ts'

/** The build cache that is kept. It holds the layers of built images, also of removed ones. */
const BUILD_CACHE_BYTES_MAX = 2 ** 30

interface ListedImage {
  readonly Id: string
  readonly RepoTags: readonly string[] | null
}

/** Returns the names of a deploy's images: those of its services, archives and builds. */
export async function namedImages(
  job: Job,
  source: ProjectSource,
  notes: Notes,
): Promise<string[]> {
  const names = [
    ...Object.values(imageNames(source)),
    ...Object.values(notes.archives).flatMap((ids) => Object.keys(ids)),
  ]
  const dockerfiles = dockerfilesOf(source.model)
  if (dockerfiles.length > 0) {
    // It fails for a build with an inline Dockerfile, which is part of the build section.
    const { lines } = await job.attempt(['grep', '-Ehis', IMAGE_LINE, '--', ...dockerfiles])
    const sections = Object.values(source.model.services).map(({ build }) =>
      JSON.stringify(build ?? {}),
    )
    const tags = (await listImages(job.api)).flatMap(({ RepoTags }) => RepoTags ?? [])
    names.push(...baseImagesIn([...lines, ...sections], { tags }))
  }
  return [...new Set(names)]
}

/**
 * Removes the images that neither deploy names and no container uses. If the earlier deploy is
 * unknown, it removes only images without a tag. An id in place of a name keeps that image.
 */
export async function removeOldImages(
  api: EngineApi,
  { last, previous }: DeployedImages,
  onProgress: (line: string) => void,
): Promise<void> {
  const query = { all: '1' }
  const containers = await api.json<{ ImageID: string }[]>('GET /containers/json', { query })
  const kept = new Set<string | undefined>(containers.map(({ ImageID }) => ImageID))
  const unused = (await listImages(api)).filter(({ Id }) => !kept.has(Id))
  if (unused.length === 0) return
  for (const name of new Set([TOOLS_IMAGE, ...last, ...(previous ?? [])]))
    kept.add((await findImage(api, name))?.Id)
  for (const { Id, RepoTags } of unused.filter(({ Id }) => !kept.has(Id))) {
    const tags = RepoTags ?? []
    if (tags.length > 0 && previous === undefined) continue
    if (tags.length > 0) onProgress(`removing the old image ${tags.join(', ')}`)
    // Without `force`, the engine refuses if a container has just begun to use the image.
    for (const name of tags.length > 0 ? tags : [Id])
      await api.call(`DELETE /images/${encodeURIComponent(name)}`).catch(unless(404, 409))
  }
}

/** Bounds the build cache, or empties it if the project no longer builds anything. */
export async function trimBuildCache(api: EngineApi, { builds }: Notes): Promise<void> {
  const bytes = Object.keys(builds).length > 0 ? BUILD_CACHE_BYTES_MAX : 0
  await api.call('POST /build/prune', { query: { all: '1', 'keep-storage': `${bytes}` } })
}

function listImages(api: EngineApi): Promise<ListedImage[]> {
  return api.json<ListedImage[]>('GET /images/json')
}
