import {
  type AbortOptions,
  checkPlaceCall,
  checkRange,
  checkRealRange,
  type Clock,
  type Closable,
} from '@mycelium/interface'
import { checkReleasedOptions, checkType, type Shape } from '@mycelium/interface/arguments'
import { createSystemClock } from '@mycelium/interface/system'
import { Connection } from './connection.ts'
import {
  STORE_FILE_BYTES_MAX,
  STORE_RETRY_MS_DEFAULT,
  STORE_TIMEOUT_MS_DEFAULT,
} from './constants.ts'
import { Retries } from './transient.ts'
import type { FilePart, PlaceLogin } from './types.ts'

/**
 * Large files that keep their own names, so that other programs can use them too. Paths, errors and
 * the outcome of a rejected change are those of a `Place`. Calls may run concurrently.
 */
export interface FileStore extends AsyncDisposable {
  /** The normalised URL, which contains no secret. */
  readonly url: string
  /** Reads a whole file. Resolves to `undefined` if there is none. */
  read(path: string, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Reads a part of a file, which is shorter if the file ends before it. */
  readPart(path: string, part: FilePart, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Creates or replaces a file atomically, and creates its parent directories. */
  write(path: string, data: Uint8Array, options?: AbortOptions): Promise<void>
  /** Removes a file if it exists. */
  remove(path: string, options?: AbortOptions): Promise<void>
  /** Returns the names of the files in a directory, in any order. A missing one has none. */
  list(folder: string, options?: AbortOptions): Promise<readonly string[]>
}

export interface FileStoreInit {
  /**
   * The credentials. They are never taken from a variable, file or service.
   * @default none
   */
  readonly login?: PlaceLogin | undefined
  /**
   * The time after which an attempt fails with `ERR_PLACE_UNAVAILABLE`.
   * @default 600_000
   */
  readonly timeoutMs?: number
  /**
   * How long a call is repeated after a timeout, a broken connection or a busy server. Before the
   * first success, and after a call has given up, calls fail at once instead.
   * @default 600_000
   */
  readonly retryMs?: number
  /**
   * Whether the first call is repeated too, because the URL cannot be a typing error.
   * @default false
   */
  readonly isKnownToWork?: boolean | undefined
  /**
   * The clock for the pauses between attempts.
   * @default the system's
   */
  readonly clock?: Clock | undefined
  /**
   * The HTTP URL of a server of restic's REST protocol that has the files. It takes only the paths
   * of a restic repository. `url` is then any text, and only names the store in messages.
   * @default none
   */
  readonly restServer?: string | undefined
}

const FILE_STORE_INIT: Shape<FileStoreInit> = {
  login: 'object?',
  timeoutMs: 'number?',
  retryMs: 'number?',
  isKnownToWork: 'boolean?',
  clock: 'object?',
  restServer: 'string?',
}

/**
 * Opens a directory, an S3 bucket or a WebDAV directory as a store for large files. It takes the
 * URLs of `openPlace`, and does no I/O before the first call.
 *
 * @throws {RangeError} `url` or a value of `init` is invalid
 */
export function openFileStore(url: string, init: FileStoreInit = {}): FileStore & Closable {
  checkType('url', url, 'string')
  checkReleasedOptions('openFileStore', init, FILE_STORE_INIT)
  const { login, restServer, timeoutMs = STORE_TIMEOUT_MS_DEFAULT } = init
  const { retryMs = STORE_RETRY_MS_DEFAULT, isKnownToWork = false } = init
  const { clock = createSystemClock() } = init
  checkRealRange('retryMs', retryMs, [0, Infinity])
  const closing = new AbortController()
  const retries = new Retries({ clock, retryMs, isKnownToWork, closed: closing.signal })
  const connection = new Connection(url, login, timeoutMs, restServer)
  const { backend } = connection
  const run = async <Result>(
    path: string,
    options: AbortOptions | undefined,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> => {
    checkPlaceCall(path)
    return await retries.run(() => connection.run(work, options), options ?? {})
  }
  const close = async (): Promise<void> => {
    connection.close()
    closing.abort()
  }
  return {
    url: connection.url,
    read: (path, options) => run(path, options, (own) => backend.readLarge(path, undefined, own)),
    readPart: async (path, part, options) => {
      checkType('part', part, 'object')
      checkRange('offset', part.offset, [0, Number.MAX_SAFE_INTEGER])
      checkRange('length', part.length, [1, STORE_FILE_BYTES_MAX])
      return await run(path, options, (own) => backend.readLarge(path, part, own))
    },
    write: async (path, data, options) => {
      checkType('data', data, 'bytes')
      checkRange('data.length', data.length, [0, STORE_FILE_BYTES_MAX])
      await run(path, options, (own) => backend.writeAtomically({ path, data }, own))
    },
    remove: (path, options) => run(path, options, (own) => backend.remove(path, own)),
    list: async (folder, options) => {
      const names = await run(folder, options, (own) => backend.list(folder, own))
      // This leaves out unfinished files, and those that no path can name.
      return names.filter((name) => /^[\w.-]+$/.test(name))
    },
    close,
    [Symbol.asyncDispose]: close,
  }
}
