/** Finds the sources of a project's images: archives, or registries and their credentials. */
import { realpath } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { type ImageReference, listArchivedImages, parseImageReference } from '@mycelium/images'
import type {
  ComposeModel,
  ImageArchive,
  ProjectLogin,
  ProjectSource,
} from '../core/model/project-source.ts'
import { mapValues, type NamedPath } from '../core/model/move-paths.ts'
import { type RemarksAt, remarksOn } from '../core/model/outline.ts'
import type { WaitNotice } from '../wait-notice.ts'
import type { Contents } from './contents.ts'
import type { ReadProjectInit } from './read-init.ts'
import type { Stage } from './stage.ts'

interface ImageSearch {
  readonly stage: Stage
  readonly model: ComposeModel
  readonly named: readonly NamedPath[]
  readonly contents: Contents
  readonly at: RemarksAt
  readonly notice: WaitNotice
}

const BASE_IMAGE = /^[ \t]*FROM\s+(?:--\S+\s+)*(\S+)/gim

export async function findImages(
  { stage, model, named, contents, at, notice }: ImageSearch,
  init: ReadProjectInit,
): Promise<Pick<ProjectSource, 'model' | 'archives' | 'logins' | 'registries'>> {
  const archives: ImageArchive[] = []
  const archived = new Set<string>()
  for (const path of init.archives ?? []) {
    notice.waitFor(`${basename(path)} to be read`)
    try {
      for (const name of await listArchivedImages(path, init)) archived.add(keyOf(name))
      archives.push({ name: basename(path), ...(await contents.add(await realpath(path))) })
    } catch (error) {
      remarksOn({ file: '' }, stage.findings).refuse((error as Error).message)
    }
  }
  // A progress line would disturb a password prompt.
  notice.waitFor(undefined)
  const pulled: string[] = []
  const recipes: string[] = []
  const services = mapValues(model.services, (service, name) => {
    const { image = '', build } = service
    if (build) recipes.push(String(build['dockerfile_inline'] ?? ''))
    else if (archived.has(keyOf(image))) return { ...service, pull_policy: 'never' }
    else if (referenceOf(image)) pulled.push(image)
    else
      at(['services', name, 'image']).refuse(
        'an image is named [HOST/]PATH[:TAG], the path in lower case',
      )
    return service
  })
  init.signal?.throwIfAborted()
  // Fail before the user is asked to unlock a keyring.
  stage.check()
  for (const { dockerfile } of named)
    if (dockerfile) recipes.push(await stage.read(join(stage.folder, dockerfile)))
  const bases = [...recipes.join('\n').matchAll(BASE_IMAGE)].map(([, image = '']) => image)
  const references = [...new Set([...pulled, ...bases])]
    .filter((image) => image !== 'scratch' && !archived.has(keyOf(image)))
    .flatMap((image) => referenceOf(image) ?? [])
  const registries = await init.findRegistries?.([
    ...new Set(references.map(({ registry }) => registry)),
  ])
  const logins = new Map<string, ProjectLogin>()
  for (const reference of references) {
    if (logins.has(reference.registry)) continue
    const login = await init.findLogin?.(reference)
    if (login) logins.set(reference.registry, { registry: reference.registry, ...login })
  }
  return {
    model: { ...model, services },
    archives,
    logins: [...logins.values()],
    ...(registries && { registries }),
  }
}

/** Parses an image name, or returns undefined if it is invalid. */
export function referenceOf(image: string): ImageReference | undefined {
  try {
    return image.includes('://') ? undefined : parseImageReference(image)
  } catch {
    return undefined
  }
}

/** Returns a key that is the same for all spellings of an image name. */
function keyOf(image: string): string {
  return JSON.stringify(referenceOf(image) ?? image)
}
