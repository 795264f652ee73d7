/** Finds a service for a client that is no member and knows only the URL of one seed file. */
import type { NetworkId } from '@mycelium/identity'
import type { AbortOptions, Clock, NodeId, Place } from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkFields,
  checkReleasedOptions,
  checkType,
} from '@mycelium/interface/arguments'
import { servicePath } from '../core/discovery/seed-plan.ts'
import { SporesRecordError } from '../errors.ts'
import { SeedReader, type SeedReading } from './seed-reader.ts'

const URL_CHARS_MAX = 2_048
const URL_FORM = /^([^?]+)\/(\w+)\/services\/([\w.-]+)\/(\w+)\.json(\?.*)?$/

export interface ServiceSeedDeps {
  /** Opens a witness by its URL: `openPlace` of `@mycelium/places`. */
  readonly openPlace: (url: string) => Place
  /** @default the system clock */
  readonly clock?: Clock
}

/** The entries that have an instance of a service, as its seed files name them. */
export interface ServiceSeed extends SeedReading {
  readonly network: NetworkId
  readonly service: string
}

/**
 * Reads a service from `WITNESS/<network id>/services/<service>/<node id>.json`. The node id in the
 * URL is a public key, so the URL is the root of trust and the server needs none. The server can
 * only withhold files or serve old ones, which `asOf` shows.
 *
 * @throws {RangeError} if the URL has another form
 * @throws {SporesRecordError} `ERR_SPORES_RECORD` if that node has no valid file
 */
export async function readServiceSeed(
  given: ServiceSeedDeps,
  url: string,
  options?: AbortOptions,
): Promise<ServiceSeed> {
  checkFields('deps', given, { openPlace: 'function', clock: 'object?' })
  checkType('url', url, 'string')
  checkReleasedOptions('a search', options, ABORT_OPTIONS)
  options?.signal?.throwIfAborted()
  const { openPlace, ...deps } = given
  const match = url.length > URL_CHARS_MAX ? null : URL_FORM.exec(url)
  if (match === null) {
    throw new RangeError('url must have the form WITNESS/NETWORK/services/SERVICE/NODE.json')
  }
  const [, root = '', id = '', service = '', writer = '', query = ''] = match
  const [network, node] = [id as NetworkId, writer as NodeId]
  const place = openPlace(root + query)
  try {
    const reader = new SeedReader({ ...deps, place }, { network })
    const found = await reader.readService(service, [node], options)
    if (found.files.length > 0) return { ...found, network, service }
    const path = servicePath(service, node)
    const cause = found.dropped.find((one) => one.path === path)
    // The message of a dropped file has the same beginning as this one.
    const why = cause?.why.replace(/^.*?: /, '') ?? 'there is no such file'
    throw new SporesRecordError(path, why, { cause })
  } finally {
    await place[Symbol.asyncDispose]()
  }
}
