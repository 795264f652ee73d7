/**
 * Finds a path in a service or a volume, and opens a container through which it can be used.
 *
 * The engine locks a container for the whole of a copy, which stalls its health checks, its
 * restarts and `ps`. Mounted paths are therefore used through a helper container with the same
 * mounts. The helper runs a shell, so it ends and is removed when the connection ends.
 */
import { join } from 'node:path/posix'
import { type DataPath, describePath } from '../../core/data/copy-plan.ts'
import { isWithin } from '../../core/apply/file-merge.ts'
import { SHARES_FOLDER } from '../../core/model/share-mount.ts'
import { DataRefusedError, EngineRefusedError } from '../../errors.ts'
import { type Container, containerOf } from '../resources/containers.ts'
import { type EngineApi, parseAnswer } from '../api/engine-api.ts'
import { type Job, TOOLS_IMAGE, withShell } from '../api/job.ts'
import { withReadable } from './stand-in.ts'
import { findVolume, mountsLike, TEMPORARY_LABEL } from '../resources/volumes.ts'

/** Where a helper has the guest's statically linked BusyBox. No service mounts anything there. */
const BUSYBOX = '/.mycelium/busybox'
/** Where a helper has a volume that is given by its name. */
const VOLUME_ROOT = '/volume'
/** The bits of Go's `fs.FileMode` in which the engine reports a file's type. */
const MODE_DIRECTORY = 2 ** 31
const MODE_SYMLINK = 2 ** 27
const STAT_ATTEMPTS_MAX = 3

export interface Helper {
  readonly id: string
  readonly shell: Job
}

export interface FoundPath {
  /** The absolute path, without symlinks in its directories. */
  readonly path: string
  /** Undefined if nothing is there. Its parent exists. */
  readonly kind: 'file' | 'directory' | undefined
  /** The container in which it was found. */
  readonly containerId: string
  /** The paths at which volumes and bind mounts are mounted. */
  readonly mounts: readonly string[]
  /** Those of them that show a share. */
  readonly shares: readonly string[]
  readonly withHelper: <T>(work: (helper: Helper) => Promise<T>) => Promise<T>
  /** Gives the id of a container that shows all the files, and that is only for reading. */
  readonly withReadable: <T>(read: (id: string) => Promise<T>) => Promise<T>
}

/** @param place - `isFollowed` says whether a symlink at the end of the path is resolved too */
export async function withPath<T>(
  api: EngineApi,
  place: DataPath & { readonly isFollowed: boolean },
  work: (found: FoundPath) => Promise<T>,
): Promise<T> {
  if (place.kind === 'service') {
    const container = await containerOf(api, place.owner)
    return await work({
      ...(await withReadable(api, container, (id) => resolve(api, id, { ...place, root: '/' }))),
      containerId: container.Id,
      mounts: mountPathsOf(container),
      shares: sharePathsOf(container),
      withHelper: (inner) => withHelper(api, mountsLike(container), inner),
      withReadable: (read) => withReadable(api, container, read),
    })
  }
  const { Name } = await findVolume(api, place.owner)
  const Mounts = [{ Type: 'volume', Source: Name, Target: VOLUME_ROOT }]
  return await withHelper(api, { Mounts }, async (helper) => {
    const found = await resolve(api, helper.id, { ...place, root: VOLUME_ROOT })
    if (!isWithin(found.path, VOLUME_ROOT))
      throw new DataRefusedError(`${describePath(place)} is a link that leads out of the volume`)
    const mounts = [VOLUME_ROOT]
    return await work({
      ...found,
      containerId: helper.id,
      mounts,
      shares: [],
      withHelper: (use) => use(helper),
      withReadable: (read) => read(helper.id),
    })
  })
}

export function isMounted({ mounts }: FoundPath, path: string): boolean {
  return mounts.some((mount) => isWithin(path, mount))
}

export function noSuchPath(place: DataPath): DataRefusedError {
  return new DataRefusedError(`${describePath(place)} does not exist`)
}

function mountPathsOf({ Mounts }: Container): string[] {
  return Mounts.filter(({ Type }) => Type !== 'tmpfs').map(({ Destination }) => Destination)
}

function sharePathsOf({ Mounts }: Container): string[] {
  const shares = Mounts.filter(({ Source = '' }) => isWithin(Source, SHARES_FOLDER))
  return shares.map(({ Destination }) => Destination)
}

async function withHelper<T>(
  api: EngineApi,
  mounts: object,
  work: (helper: Helper) => Promise<T>,
): Promise<T> {
  const { Id: id } = await api.json<{ Id: string }>('POST /containers/create', {
    json: {
      ...{ Image: TOOLS_IMAGE, Cmd: [BUSYBOX, 'sh'], StopSignal: 'SIGKILL' },
      ...{ OpenStdin: true, StdinOnce: true, AttachStdin: true },
      Labels: { [TEMPORARY_LABEL]: '' },
      HostConfig: {
        ...mounts,
        Binds: [`/usr/bin/busybox:${BUSYBOX}:ro`],
        // The helper runs nothing of the project, and a network or a filter slows its start.
        ...{ NetworkMode: 'host', SecurityOpt: ['seccomp=unconfined'] },
        LogConfig: { Type: 'none' },
        AutoRemove: true,
      },
    },
  })
  return await withShell(api, id, (shell) => work({ id, shell }))
}

/** Resolves a path segment by segment, because the engine reports only a link at its end. */
async function resolve(
  api: EngineApi,
  id: string,
  place: DataPath & { readonly isFollowed: boolean; readonly root: string },
): Promise<Pick<FoundPath, 'path' | 'kind'>> {
  const segments = join('/', place.path).split('/').filter(Boolean)
  let path = place.root
  let kind: FoundPath['kind'] = 'directory'
  for (const [index, segment] of segments.entries()) {
    if (kind !== 'directory') {
      const parent = `/${segments.slice(0, index).join('/')}`
      throw new DataRefusedError(`${describePath({ ...place, path: parent })} is not a directory`)
    }
    path = join(path, segment)
    let found = await stat(api, id, path)
    if (found && found.mode & MODE_SYMLINK && (place.isFollowed || index < segments.length - 1)) {
      path = found.linkTarget
      found = await stat(api, id, path)
    }
    kind = found && (found.mode >= MODE_DIRECTORY ? 'directory' : 'file')
  }
  return { path, kind }
}

interface PathStat {
  readonly mode: number
  /** The absolute path to which a symlink finally leads. */
  readonly linkTarget: string
}

async function stat(
  api: EngineApi,
  id: string,
  path: string,
  attemptsLeft = STAT_ATTEMPTS_MAX,
): Promise<PathStat | undefined> {
  const route = `/containers/${id}/archive` as const
  const ask = { query: { path } }
  try {
    const header = await api.header(`HEAD ${route}`, ask, 'x-docker-container-path-stat')
    return parseAnswer(Buffer.from(header, 'base64').toString()) as PathStat
  } catch (error) {
    if (!(error instanceof EngineRefusedError)) throw error
    if (error.status === 404) return undefined
    // A response to HEAD has no body, so only the same request with GET gives the reason.
    const asked = new AbortController()
    await api
      .until(asked.signal)
      .stream(`GET ${route}`, ask)
      .finally(() => asked.abort())
    // The cause has passed, as when a full disk has room for a moment.
    if (attemptsLeft > 1) return await stat(api, id, path, attemptsLeft - 1)
    throw error
  }
}
