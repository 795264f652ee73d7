/** Copies files into and out of a service or a volume, as tar archives. */
import { basename, dirname } from 'node:path/posix'
import {
  type CopySource,
  type DataPath,
  describePath,
  namesDirectory,
  planCopy,
  sourceNameOf,
} from '../../core/data/copy-plan.ts'
import { DataRefusedError, EngineRefusedError } from '../../errors.ts'
import { type FoundPath, isMounted, noSuchPath, withPath } from './data-access.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { failing } from '../resources/images.ts'
import { withJob } from '../api/job.ts'

export interface CopyOutRequest extends DataPath {
  /** True copies the target of a symlink at `path`, and not the link. */
  readonly followsLink?: boolean | undefined
  /** Takes the next bytes of the archive. The first segment of each entry's path is the source. */
  readonly write: (bytes: Uint8Array) => Promise<void>
}

export interface CopyInRequest extends DataPath {
  readonly source: CopySource
  /**
   * Streams the archive, once the destination is checked.
   * @param rootName - the path that the source must have in the archive
   */
  readonly open: (rootName: string) => AsyncIterable<Uint8Array>
}

export async function copyOut(api: EngineApi, request: CopyOutRequest): Promise<void> {
  const { followsLink = false, write } = request
  const wantsDirectory = namesDirectory(request.path)
  await withPath(api, { ...request, isFollowed: followsLink || wantsDirectory }, async (found) => {
    if (found.kind === undefined) throw noSuchPath(request)
    if (wantsDirectory && found.kind !== 'directory')
      throw new DataRefusedError(`${describePath(request)} is not a directory`)
    const path = sourceNameOf(request.path) === '.' ? `${found.path}/.` : found.path
    await readThrough(found, async (id) => {
      const archive = await api.stream(`GET /containers/${id}/archive`, { query: { path } })
      for await (const bytes of archive) await write(bytes)
    })
  }).catch(failing(`${describePath(request)} cannot be read`))
}

/** Reads through a helper. If none can start, as on a full disk, it uses the service itself. */
async function readThrough(found: FoundPath, read: (id: string) => Promise<void>): Promise<void> {
  if (isMounted(found, found.path)) {
    const helper = { isStarted: false }
    try {
      return await found.withHelper(({ id }) => {
        helper.isStarted = true
        return read(id)
      })
    } catch (error) {
      if (helper.isStarted || !(error instanceof EngineRefusedError)) throw error
    }
  }
  await found.withReadable(read)
}

export async function copyIn(api: EngineApi, request: CopyInRequest): Promise<void> {
  const { source, open } = request
  await withPath(api, { ...request, isFollowed: true }, async (found) => {
    const isInto = planCopy(source, { path: request.path, kind: found.kind }) === 'into'
    const path = isInto ? found.path : dirname(found.path)
    const unpack = (id: string): Promise<unknown> =>
      api.call(`PUT /containers/${id}/archive`, {
        query: { path, noOverwriteDirNonDir: '1' },
        tar: open(isInto ? source.name : basename(found.path)),
      })
    if (isMounted(found, path)) {
      await found.withHelper(async ({ id, shell }) => {
        await unpack(id)
        await shell.run('sync', '-f', path)
      })
    } else {
      await unpack(found.containerId)
      await withJob(api, 'reads', (job) => job.run('flush'))
    }
  }).catch(failing(`${describePath(request)} cannot be written`))
}
