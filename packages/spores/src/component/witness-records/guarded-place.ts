/** Applies the node's rule for directories to a witness, whose URL another machine may choose. */
import { directoriesOf, type NodeContext } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { type OpenedPlace, openPlace, parsePlaceUrl } from '@mycelium/places'
import { nodePath } from '../../core/discovery/seed-plan.ts'
import { RACE_CALL_MS } from './constants.ts'

export type GuardDeps = Pick<NodeContext, 'membership' | 'directories'>

const PURPOSE = 'a witness'
/** Matches the directory with the records of a witness voter. */
const RECORDS = /^third-[^/]+\//

const markerOf = ({ membership }: GuardDeps): string => `witness-${membership.status().network?.id}`

/** Returns a witness whose calls reject until the node has accepted its directory. */
export function guardPlace(deps: GuardDeps, place: OpenedPlace): OpenedPlace {
  const address = parsePlaceUrl(place.url)
  if (address.kind !== 'folder') return place
  const closed = new AbortController()
  let records: string | undefined
  let checking: Promise<void> | undefined
  const hasMarker = async (): Promise<boolean> => {
    for (const path of markersOf(deps, records)) if (await place.read(path, closed)) return true
    return false
  }
  const named = { path: address.folder, purpose: PURPOSE, hasMarker }
  const guarded = async (path: string, options?: AbortOptions): Promise<OpenedPlace> => {
    records = RECORDS.exec(path)?.[0] ?? records
    options?.signal?.throwIfAborted()
    checking ??= directoriesOf(deps)
      .check(named, closed)
      .catch((error: unknown) => {
        checking = undefined
        throw error
      })
    await unlessAborted(checking, options?.signal)
    return place
  }
  return {
    url: place.url,
    create: async (path, data, options) =>
      await (await guarded(path, options)).create(path, data, options),
    read: async (path, options) => await (await guarded(path, options)).read(path, options),
    write: async (path, data, options) =>
      await (await guarded(path, options)).write(path, data, options),
    remove: async (path, options) => await (await guarded(path, options)).remove(path, options),
    isServedHere: async (options) => await (await guarded('', options)).isServedHere(options),
    [Symbol.asyncDispose]: async () => {
      closed.abort(new Error(`the witness ${place.url} was closed`))
      await place[Symbol.asyncDispose]()
    },
  }
}

/** Earlier versions wrote no marker, so a voter's first record and seed files count too. */
function markersOf(deps: GuardDeps, records: string | undefined): string[] {
  const { node, network } = deps.membership.status()
  const writers = [...new Set([node, ...(network?.authorities ?? [])])]
  const seeds = writers.map((writer) => `${network?.id}/${nodePath(writer)}`)
  return [markerOf(deps), ...(records === undefined ? [] : [`${records}1`]), ...seeds]
}

/**
 * Runs the test of a witness that a command on this node has chosen. A directory first gets the
 * marker, by which the other machines accept it, and loses a new marker if the test fails.
 *
 * @param onUnwritable - gets the error of a marker that cannot be written. The test runs unless it
 * throws.
 */
export async function withMarker<Result>(
  deps: GuardDeps,
  { url, onUnwritable }: { readonly url: string; readonly onUnwritable: (error: unknown) => void },
  test: () => Promise<Result>,
  options: AbortOptions,
): Promise<Result> {
  const address = parsePlaceUrl(url)
  if (address.kind !== 'folder') return await test()
  await directoriesOf(deps).choose({ path: address.folder, purpose: PURPOSE }, options)
  await using place = openPlace(url, { timeoutMs: RACE_CALL_MS })
  const marker = markerOf(deps)
  let isNew = false
  try {
    isNew = (await place.read(marker, options)) === undefined
    if (isNew) await place.write(marker, Buffer.from('This directory is a witness.\n'), options)
  } catch (error) {
    options.signal?.throwIfAborted()
    onUnwritable(error)
  }
  try {
    return await test()
  } catch (error) {
    // The error of the test says more than that of the removal.
    if (isNew) await place.remove(marker).catch(() => {})
    throw error
  }
}
