/** A site is what a project serves by HTTPS: its DNS names, and the routes behind them. */

/** The value of `--https` that takes the routes from the project's file. */
export const FROM_FILE = 'auto'
export const HTTPS_PORT = 443
/** The most names and routes of a project. */
export const NAMES_MAX = 16
export const ROUTES_MAX = 64
/** The most characters of a name in a domain, which must fit into a certificate's subject. */
export const NAME_LENGTH_MAX = 64

/** Matches a DNS name of at least two labels, in lower case. */
export const DNS_NAME: RegExp =
  /^(?=.{3,253}$)(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?\.)+[a-z](?:[a-z\d-]{0,61}[a-z\d])?$/
/** Matches a route's path. None of its characters is special in HAProxy's configuration. */
export const ROUTE_PATH: RegExp = /^(?:\/[\w./~%@+-]{0,200})?$/

/** What the user has asked for. It applies to later deploys too. */
export interface HttpsChoice {
  /** The values of `--https`. */
  readonly routes: readonly string[]
  readonly isPublic: boolean
  /** True if the project had plain ports before it got HTTPS. They stay open. */
  readonly keepsPorts: boolean
}

export interface HttpsRoute {
  readonly names: readonly string[]
  /** The prefix of the request's path. It is empty for all paths. */
  readonly path: string
  readonly service: string
  readonly port: number
  /** True if the service itself expects TLS on that port. */
  readonly isTls: boolean
}

export interface HttpsSite {
  readonly choice: HttpsChoice
  /** The network's domain when the project was read. */
  readonly domain?: string | undefined
  readonly routes: readonly HttpsRoute[]
  /** True if a proxy of the project ends TLS, with its own certificates. */
  readonly isPassedThrough: boolean
}

/** What the network knows of HTTPS for a project. */
export interface HttpsSetting {
  readonly domain?: string | undefined
  /** The project's names that need no domain. */
  readonly localNames: readonly string[]
  readonly isNew: boolean
  readonly choice?: HttpsChoice | undefined
}

export function namesOf(site: Pick<HttpsSite, 'routes'> | undefined): string[] {
  return [...new Set(site?.routes.flatMap(({ names }) => names))]
}

export const urlOf = ({ names, path }: HttpsRoute): string => `https://${names[0]}${path}`

export function isInDomain(name: string, domain: string | undefined): boolean {
  return domain !== undefined && (name === domain || name.endsWith(`.${domain}`))
}

/** True for the names that the network's own CA signs. */
export const isLocalName = (name: string): boolean => /\.(?:local|internal)$/.test(name)

/** Returns a name that is neither local, nor `PROJECT.DOMAIN`, nor `WORD-PROJECT.DOMAIN`. */
export function chosenNameOf(project: string, site: HttpsSite): string | undefined {
  const own = `${project}.${site.domain}`
  const isWithWord = (name: string): boolean =>
    name.endsWith(`-${own}`) && !name.slice(0, -own.length).includes('.')
  return namesOf(site).find((name) => !isLocalName(name) && name !== own && !isWithWord(name))
}
