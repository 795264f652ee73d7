/** Parses image references as `docker pull` does. */
import { quoted } from './refusal.ts'

export interface ImageReference {
  /** The registry's host, with an optional port. It is `docker.io` if the name has none. */
  readonly registry: string
  readonly repository: string
  /** A tag, or a digest that begins with `sha256:`. */
  readonly version: string
}

const HUB = 'docker.io'
const HUB_API = 'registry-1.docker.io'
const HUB_ALIASES: readonly string[] = [HUB_API, 'index.docker.io', 'registry.hub.docker.com']
/** Host and path have at most 255 characters together, a tag 128 and a digest 71. */
const LENGTH_MAX = 512
const PORT_MAX = 65_535
const HOST = /^(?:[a-z\d][a-z\d.-]*|\[[\da-f:]+\])(?::(\d{1,5}))?$/
/** Matches repository, tag and digest, following the OCI distribution spec. */
const PATH =
  /^([a-z\d]+(?:(?:[./_]|__|-+)[a-z\d]+)*)(?::(\w[\w.-]{0,127}))?(?:@(sha256:[\da-f]{64}))?$/

/**
 * Parses an image name.
 * @throws {TypeError} if it is not a valid reference
 */
export function parseImageReference(name: string): ImageReference {
  const bare = name.replace(/^(?:docker|https):\/\//, '')
  const [first = '', ...rest] = bare.split('/')
  const hasHost = rest.length > 0 && /[.:]|^localhost$/.test(first)
  const host = hasHost ? first.toLowerCase() : HUB
  const [isHost, port = '0'] = HOST.exec(host) ?? []
  const isGood = isHost !== undefined && Number(port) <= PORT_MAX && name.length <= LENGTH_MAX
  const found = isGood && PATH.exec(hasHost ? rest.join('/') : bare)
  if (!found) {
    const form = '[HOST[:PORT]/]PATH[:TAG][@sha256:DIGEST], the path in lower case'
    throw new TypeError(
      `name must be ${form}, got ${quoted(name.replace(/[^/]*@(?=.*\/)/, '...@'))}`,
    )
  }
  const [, path = '', tag = 'latest', digest] = found
  const registry = HUB_ALIASES.includes(host) ? HUB : host
  const isOfficial = registry === HUB && !path.includes('/')
  return { registry, repository: isOfficial ? `library/${path}` : path, version: digest ?? tag }
}

/** Returns the host that serves a registry's API. */
export function apiHostOf(registry: string): string {
  return registry === HUB ? HUB_API : registry
}

export function isLoopback(host: string): boolean {
  return /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])(?::\d+)?$/.test(host)
}
