/** Decides where the guest keeps the directories that a file mounts from outside its project. */
import { isWithin } from '../apply/file-merge.ts'
import type { ComposeModel, ComposeResource, ComposeService } from '../model/project-source.ts'
import { mapValues } from '../model/move-paths.ts'
import type { KeyPath } from '../model/outline.ts'
import { literal, unescaped } from '../model/variables.ts'

/** The guest's directory for them. It is outside the project's, so no build context has them. */
const HOST_FOLDER = '/srv/host'

const MEDIA = new RegExp(
  '/(?:media|movies|films|tv|shows|series|music|photos|pictures|videos|gallery|downloads?|' +
    'torrents|usenet|(?:audio)?books|podcasts|comics|roms)\\b',
  'i',
)
/** Matches the names of files, for which Docker would wrongly create a directory. */
const FILE_NAME = new RegExp(
  '\\.(?:ya?ml|json|toml|ini|conf|cfg|cnf|xml|env|properties|txt|log|db|sqlite3?|sql|sh|php|' +
    'py|pem|crt|key)$|/Caddyfile$',
)

/** A bind mount of a service, or a volume that binds a directory. */
export interface HostMount {
  /** The absolute path on this machine. */
  readonly path: string
  readonly target: string
  /** The place in the model, as `RemarksAt` takes it. */
  readonly place: readonly [path: KeyPath, hint?: string]
  /** The numeric user that the service runs as, if the file says so. */
  readonly owner?: { readonly uid: number; readonly gid: number } | undefined
}

/** What a path may be relative to. Both differ between the machines that deploy a project. */
export interface PathOrigins {
  readonly folder: string
  readonly home: string
  /** The paths that the file gives relative to `folder`. */
  readonly relativePaths: ReadonlySet<string>
  /** All values of the project's files. */
  readonly text: string
}

const withoutEnd = (path: string): string => path.replace(/(?<=.)\/+$/, '')

function boundBy({ driver_opts: options = {} }: ComposeResource): string | undefined {
  return /(?:^|,)r?bind(?:,|$)/.test(options['o'] ?? '') ? options['device'] : undefined
}

export function hostMountsOf({ services, volumes = {} }: ComposeModel): HostMount[] {
  const ofServices = Object.entries(services).flatMap(([name, service]) =>
    (service.volumes ?? [])
      .filter(({ type }) => type === 'bind')
      .map(({ source = '', target }): HostMount => {
        const place = [['services', name, 'volumes'], target] as const
        return { path: source, target, place, owner: ownerOf(service) }
      }),
  )
  const ofVolumes = Object.entries(volumes).map(([name, volume]): HostMount => {
    const place = [['volumes', name, 'driver_opts', 'device']] as const
    return { path: boundBy(volume) ?? '', target: '', place }
  })
  return [...ofServices, ...ofVolumes]
    .filter(({ path }) => path.startsWith('/'))
    .map((mount) => ({ ...mount, path: withoutEnd(unescaped(mount.path)) }))
}

function ownerOf({ user, environment = {} }: ComposeService): HostMount['owner'] {
  const given = typeof user === 'string' ? user : `${environment['PUID']}:${environment['PGID']}`
  const [, uid, gid = '0'] = /^(\d{1,9})(?::(\d{1,9}))?(?::|$)/.exec(given) ?? []
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) }
}

/**
 * Returns the guest's path for a local one. It follows the way in which the file writes the path,
 * so that `../data` and `~/data` mean the same directory from every machine.
 */
export function guestPathOf(path: string, origins: PathOrigins): string {
  const { folder, home, relativePaths, text } = origins
  if (relativePaths.has(path)) {
    const [from, to] = [folder.split('/'), path.split('/')]
    const shared = from.findIndex((part, index) => part !== to[index])
    return [HOST_FOLDER, `up-${from.length - shared}`, ...to.slice(shared)].join('/')
  }
  const rest = path.slice(home.length)
  const isOfHome =
    isWithin(path, home) &&
    /^~|\$\{?HOME\b|:?-~/m.test(text) &&
    !text.includes(`${home}/${rest.split('/')[1]}`)
  return isOfHome ? `${HOST_FOLDER}/home${rest}` : `${HOST_FOLDER}/root${path}`
}

/** Replaces local paths by guest paths. The engine must not create those on its own. */
export function withGuestPaths(
  model: ComposeModel,
  guestPaths: ReadonlyMap<string, string>,
): ComposeModel {
  const moved = (source = ''): string | undefined => {
    const path = guestPaths.get(withoutEnd(unescaped(source)))
    return path && literal(path)
  }
  const services = mapValues(model.services, (service) => {
    const volumes = service.volumes?.map((mount) => {
      const source = mount.type === 'bind' && moved(mount.source)
      const { create_host_path: _, ...bind } = mount.bind ?? {}
      return source ? { ...mount, source, bind } : mount
    })
    return { ...service, ...(volumes && { volumes }) }
  })
  const volumes = mapValues(model.volumes ?? {}, (volume) => {
    const device = moved(boundBy(volume))
    return device ? { ...volume, driver_opts: { ...volume.driver_opts, device } } : volume
  })
  return { ...model, services, ...(model.volumes && { volumes }) }
}

export const isFileName = (path: string): boolean => FILE_NAME.test(path)

/** Explains what the guest does for a path at which this machine has no data. */
export function emptyPathNote({ path, target }: HostMount, kind: 'file' | 'folder'): string {
  if (kind === 'file') {
    return (
      `${path} has no content here: the guest keeps its own file, which starts empty. ` +
      `To fill it, write it here and give --import ${path}`
    )
  }
  const note = `${path} has no files here: the guest keeps its own directory, which starts empty`
  return MEDIA.test(path) || MEDIA.test(target)
    ? `${note}. Media that you have elsewhere will not appear in it, and new media must fit on ` +
        `the guest's disk. To keep them on a NAS, give --share ${path}=NAME`
    : note
}
