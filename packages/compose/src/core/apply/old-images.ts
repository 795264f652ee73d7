/** Decides which images a deploy removes from the guest. */
import type { ComposeModel } from '../model/project-source.ts'

/** The image names of the last two deploys that succeeded. */
export interface DeployedImages {
  readonly last: readonly string[]
  /** Absent if that deploy is unknown, because an older release made it. */
  readonly previous?: readonly string[] | undefined
}

/** Returns the guest paths of the Dockerfiles of a model. */
export function dockerfilesOf({ services }: ComposeModel): string[] {
  return Object.values(services).flatMap(({ build }) => {
    if (!build) return []
    const { context, dockerfile = 'Dockerfile' } = build
    const path = dockerfile.startsWith('/') ? dockerfile : `${context}/${dockerfile}`
    return path.replaceAll('$$', '$')
  })
}

/** An extended regular expression for the lines of a Dockerfile that can name an image. */
export const IMAGE_LINE = '^[[:space:]]*(FROM|ARG)[[:space:]]|from='

/**
 * Returns the tags that builds may start from. A base image from an archive cannot be pulled again,
 * so a build's mention of its repository is enough: the tag may come from a variable.
 * @param texts - the build sections, and the lines of Dockerfiles that match {@link IMAGE_LINE}
 */
export function baseImagesIn(
  texts: readonly string[],
  { tags }: { tags: readonly string[] },
): string[] {
  const repositoryOf = (name: string): string =>
    name.replace(/^(?:.*:\/\/)?(?:docker\.io\/)?(?:library\/)?/, '').replace(/@.*|:[^/]*$/, '')
  const named = new Set(texts.flatMap((text) => text.split(/\\n|:-|[\s"'=,{}]/)).map(repositoryOf))
  return tags.filter((tag) => named.has(repositoryOf(tag)))
}
