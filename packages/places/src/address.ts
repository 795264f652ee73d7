/** Parses witness URLs. No error message repeats the input, because it may contain a secret. */
import { fileURLToPath, pathToFileURL } from 'node:url'
import { TEXT_LENGTH_MAX } from './constants.ts'

/**
 * A parsed witness URL. `url` is normalised, and `base`, which ends in a slash, prefixes requests.
 */
export type PlaceAddress = { readonly url: string } & (
  | { readonly kind: 'folder'; readonly folder: string }
  | { readonly kind: 's3'; readonly base: string; readonly region: string }
  | { readonly kind: 'webdav' | 'http'; readonly base: string }
)

const FORMS =
  'file:///ABSOLUTE/PATH, s3://BUCKET/PREFIX?endpoint=URL, davs://HOST/PATH or https://HOST'
/** The region that stores without regions expect in a signature. */
const REGION_DEFAULT = 'us-east-1'

/**
 * Parses the URL of a witness. An absolute path counts as a `file:` URL.
 *
 * @throws {RangeError} the URL has no supported form, or contains credentials
 */
export function parsePlaceUrl(text: string): PlaceAddress {
  const url = text.startsWith('/') ? pathToFileURL(text).href : text
  if (url.length > TEXT_LENGTH_MAX) refuse(`have at most ${TEXT_LENGTH_MAX} characters`)
  if (/^file:\/\/\//i.test(url)) return folderAt(parsed(url))
  if (/^s3:\/\//i.test(url)) return bucketAt(parsed(url, ['endpoint', 'region']))
  if (!/^(?:dav|http)s?:\/\/[^/]/i.test(url)) refuse(`be one of ${FORMS}`)
  const web = trimmed(parsed(url.replace(/^dav/i, 'http')))
  return /^dav/i.test(url)
    ? { kind: 'webdav', url: web.replace('http', 'dav'), base: `${web}/` }
    : { kind: 'http', url: web, base: `${web}/` }
}

function folderAt(url: URL): PlaceAddress {
  if (/%2f|%00/i.test(url.pathname)) refuse('name a directory')
  const folder = fileURLToPath(url).replace(/(?<=.)\/+$/, '')
  return { kind: 'folder', url: pathToFileURL(folder).href, folder }
}

function bucketAt({ host, pathname, searchParams }: URL): PlaceAddress {
  if (!/^\w[\w.-]*$/.test(host)) refuse('name a bucket after s3://, and its server in ?endpoint=')
  const given = searchParams.get('endpoint') ?? ''
  if (!/^https?:\/\/[^/&+%][^&+%]*$/i.test(given)) refuse('name its server: ?endpoint=https://HOST')
  const region = searchParams.get('region') ?? REGION_DEFAULT
  if (!/^[\w-]+$/.test(region)) refuse('have a region of letters, digits and hyphens')
  const endpoint = trimmed(parsed(given))
  const path = [host, ...pathname.split('/').filter(Boolean).map(asSigned)].join('/')
  const query = `endpoint=${endpoint}${region === REGION_DEFAULT ? '' : `&region=${region}`}`
  return { kind: 's3', url: `s3://${path}?${query}`, base: `${endpoint}/${path}/`, region }
}

/** Encodes a path segment as it is signed, because Garage verifies the path exactly as sent. */
function asSigned(name: string): string {
  return encodeURIComponent(decodeURIComponent(name)).replace(
    /[!'()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`,
  )
}

function parsed(text: string, parameters: readonly string[] = []): URL {
  const url = URL.parse(text) ?? refuse(`be one of ${FORMS}, without credentials`)
  if (url.username !== '' || url.password !== '') refuse('not contain credentials')
  if (url.hash !== '' || [...url.searchParams.keys()].some((key) => !parameters.includes(key))) {
    refuse(`have nothing after its path${parameters.length > 0 ? ' but endpoint and region' : ''}`)
  }
  try {
    decodeURIComponent(url.pathname)
  } catch {
    refuse('write a percent sign as %25')
  }
  return url
}

function trimmed({ origin, pathname }: URL): string {
  return origin + pathname.replace(/\/+$/, '')
}

function refuse(what: string): never {
  throw new RangeError(`url must ${what}`)
}
