/** Rewrites the mounts of a model that lie on shares to the guest's paths for those shares. */
import { advise } from '@mycelium/interface/errors'
import type { ComposeModel, ComposeMount, ComposeResource } from '../model/project-source.ts'
import { mapValues } from '../model/move-paths.ts'
import { type Remarks, type RemarksAt, valueAt } from '../model/outline.ts'
import { literal, unescaped } from '../model/variables.ts'
import { pathBelow } from '../model/share-location.ts'
import { keyOf, type KnownShare, SHARES_FOLDER, type ShareUse } from '../model/share-mount.ts'
import { isShareVolume, type PlaceOnShare, placeOfVolume } from './share-volumes.ts'

export interface ShareChoices {
  readonly known: readonly KnownShare[]
  /** The share that stands for each absolute host path. */
  readonly paths: ReadonlyMap<string, string>
}

export interface UsedShares {
  readonly model: ComposeModel
  readonly shares: readonly ShareUse[]
  /** The keys of `paths` that the model uses. */
  readonly hostPaths: ReadonlySet<string>
}

/** The data directories of the usual database images. */
const DATABASE_PATH =
  /^\/(?:var\/lib|bitnami)\/(?:postgresql|mysql|mariadb|mongodb|influxdb2?|clickhouse)(?:\/|$)/
/** Databases whose images keep their data in `/data`. */
const DATABASE_IMAGE = /(?:^|\/)(?:mongo|redis|valkey)(?:[:@]|$)/

export function useShares(model: ComposeModel, choices: ShareChoices, at: RemarksAt): UsedShares {
  const hostPaths = new Set<string>()
  const placeOfPath = (given: string): PlaceOnShare | undefined => {
    const [found] = [...choices.paths]
      .filter(([directory]) => pathBelow(unescaped(given), directory) !== undefined)
      .sort(([one], [other]) => other.length - one.length)
    if (found === undefined) return undefined
    hostPaths.add(found[0])
    return { name: found[1], path: pathBelow(unescaped(given), found[0]) ?? '', options: [] }
  }
  const volumes: Record<string, ComposeResource> = {}
  const places = new Map<string, PlaceOnShare | undefined>()
  for (const [name, volume] of Object.entries(model.volumes ?? {})) {
    const { device = '', o = '' } = volume.driver_opts ?? {}
    const bound = /(?:^|,)r?bind(?:,|$)/.test(o) ? placeOfPath(device) : undefined
    const remarks = at(['volumes', name, 'driver_opts', 'device'])
    if (isShareVolume(volume)) places.set(name, placeOfVolume(volume, choices.known, remarks))
    else if (bound) places.set(name, { ...bound, isReadOnly: o.split(',').includes('ro') })
    else volumes[name] = volume
  }
  const uses = new Map<string, ShareUse>()
  const services = mapValues(model.services, (service, name) => {
    const move = (mount: ComposeMount): ComposeMount => {
      const { type, source = '', target } = mount
      const place = type === 'bind' ? placeOfPath(source) : places.get(source)
      if (place === undefined) return mount
      const moved = bindOf(mount, place, { known: choices.known, uses })
      warnOfDatabase(moved, service.image ?? '', at(['services', name, 'volumes'], target))
      return moved
    }
    return service.volumes ? { ...service, volumes: service.volumes.map(move) } : service
  })
  return {
    model: { ...model, services, ...(model.volumes && { volumes }) },
    shares: [...uses.values()],
    hostPaths,
  }
}

/** Returns a mount without `create_host_path`, and records it in `uses`. */
function bindOf(
  mount: ComposeMount,
  { name, options, isReadOnly, path: base }: PlaceOnShare,
  { known, uses }: { readonly known: readonly KnownShare[]; readonly uses: Map<string, ShareUse> },
): ComposeMount {
  const subpath = valueAt(mount, 'volume.subpath')
  const path = typeof subpath === 'string' ? `${base}/${unescaped(subpath)}` : base
  const use = { name, revision: known.find((one) => one.name === name)?.revision ?? '', options }
  const key = keyOf(use)
  uses.set(key, { ...use, paths: [...new Set([...(uses.get(key)?.paths ?? []), path])] })
  return {
    type: 'bind',
    source: `${SHARES_FOLDER}/${key}${literal(path)}`,
    target: mount.target,
    ...((mount.read_only === true || isReadOnly) && { read_only: true }),
  }
}

function warnOfDatabase({ target, read_only }: ComposeMount, image: string, at: Remarks): void {
  const isDatabase =
    DATABASE_PATH.test(target) || (DATABASE_IMAGE.test(image) && /^\/data(?:\/|$)/.test(target))
  if (read_only || !isDatabase) return
  at.warn(
    advise(
      `${target} is a database's directory on a share: it has no replicas, each write waits for ` +
        'the NAS, and a lost lock can corrupt it',
      'keep it in the guest, and copy its ' + 'files in with --import or cp',
    ),
  )
}
