/** Parses the URL of a git repository. Git gets only the parts that were checked here. */
import { toDo } from '@mycelium/interface/errors'
import { projectNameOf } from '../model/project-name.ts'

export interface RepositoryAddress {
  readonly protocol: 'https' | 'ssh'
  readonly user: string
  readonly host: string
  readonly port: number
  /** For SSH, a path without a leading slash begins at the user's home. */
  readonly path: string
}

const SERVER = String.raw`(?:(?<user>\w[\w.+-]*)@)?(?<host>[a-z\d][a-z\d.-]*)`
const PATH = String.raw`[\w.~+%@/-]+`
const WITH_SCHEME = new RegExp(
  String.raw`^(?<scheme>https|ssh)://${SERVER}(?::(?<port>[1-9]\d{0,4}))?(?<path>/${PATH})$`,
  'i',
)
/** The form of `scp`, as in `git@example.org:shop.git`. */
const WITH_COLON = new RegExp(`^(?=.+@.+:)${SERVER}:(?!-|//)(?<path>${PATH})$`, 'i')
/** Matches the tokens of GitHub, GitLab and Gitea, which people put in place of the user. */
const TOKEN = /^(?:gh[a-z]_|github_pat_|glpat-)|^\w{32,}$/
const PORTS = { https: 443, ssh: 22 }

/** Matches `HEAD`, a branch, a tag or a commit, but no option, pattern or refspec. */
export const REF: RegExp = /^\w[\w.+@/-]{0,254}$/
/** Matches the id of a commit, by SHA-1 or SHA-256. */
export const COMMIT: RegExp = /^[\da-f]{40}(?:[\da-f]{24})?$/

/** Returns the parts of a URL, or else a refusal, which does not quote it. */
export function parseRepositoryUrl(url: string): RepositoryAddress | string {
  if (/^\w+:\/\/[^/]*:[^/]*@/.test(url))
    return toDo('the URL has a password', 'give that by --git-token-file')
  const { groups = {} } = WITH_SCHEME.exec(url) ?? WITH_COLON.exec(url) ?? {}
  const { scheme = 'ssh', user = 'git', host, path = '' } = groups
  const protocol = scheme.toLowerCase() === 'https' ? 'https' : 'ssh'
  const port = Number(groups['port'] ?? PORTS[protocol])
  if (host === undefined || port > 65_535)
    return 'the URL must be https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH'
  if (protocol === 'https' && TOKEN.test(user))
    return toDo('the URL has a token', 'give that by --git-token-file')
  const own = protocol === 'ssh' ? path.replace(/^\/(?=~)/, '') : path
  return { protocol, user, host: host.toLowerCase(), port, path: own }
}

/** Returns a URL as it is shown. The user of HTTPS may be a token that {@link TOKEN} misses. */
export const withoutUser = (url: string): string => url.replace(/^(https:\/\/)[^/]*@/i, '$1')

/** True if both URLs lead to the same server. */
export function haveSameServer(urls: readonly [string, string]): boolean {
  const [one, other] = urls.map(parseRepositoryUrl)
  if (typeof one !== 'object' || typeof other !== 'object') return false
  return one.host === other.host && one.port === other.port
}

/** Returns the name that Compose would take from the project's directory in a clone. */
export function defaultNameOf(address: RepositoryAddress, path = ''): string {
  const folders = [address.path.replace(/\/?\.git\/?$/, ''), path.replace(/[^/]*\.ya?ml$/, '')]
  const last = folders
    .flatMap((one) => one.split('/'))
    .findLast((part) => part !== '' && part !== '.')
  return projectNameOf((last ?? '').replaceAll(/[^\w-]/g, '').replace(/^[_-]+/, ''))
}

export interface ResolvedRef {
  /** Its full name, such as `refs/heads/main`. */
  readonly name: string
  readonly commit: string
}

/** Finds a ref in the output of `git ls-remote`. A branch wins over a tag of the same name. */
export function findRef(listing: string, ref: string): ResolvedRef | undefined {
  const ids = new Map(
    listing.split('\n').map((line) => {
      const [id = '', name] = line.split('\t')
      return [name, id] as const
    }),
  )
  const name = [ref, `refs/heads/${ref}`, `refs/tags/${ref}`].find((one) => ids.has(one))
  const commit = ids.get(`${name}^{}`) ?? ids.get(name) ?? ''
  return name !== undefined && COMMIT.test(commit) ? { name, commit } : undefined
}

export const shortCommit = (commit: string): string => commit.slice(0, 12)
