import { checkType } from './arguments.ts'
import type { AbortOptions } from './base.ts'
import { PLACE_BESIDE_MAX, PLACE_FILE_BYTES_MAX, PLACE_PATH_LENGTH_MAX } from './constants.ts'

/**
 * A witness: passive storage in which several machines keep small files, such as a directory on a
 * NAS or a bucket. Calls may run concurrently.
 *
 * A path consists of names separated by `/`. A name may contain ASCII letters, digits, `_`, `-`
 * and, except at its ends, `.`. Some witnesses are case-insensitive. Use each path in only one way:
 * with `create`, with `write`, or as a directory. The witness's root is never created.
 *
 * **A rejected or aborted change may have been applied, or may be applied later.** Retry it.
 * Errors: `ERR_PLACE_UNAVAILABLE`, `ERR_PLACE_DENIED`, `ERR_PLACE_FULL`, `ERR_PLACE_CLOSED`.
 */
export interface Place extends AsyncDisposable {
  /**
   * Creates a file atomically and durably, unless it exists. At most one caller per path gets
   * `true`. `false` means that the file exists; it may be the caller's own, which `read` shows.
   *
   * @throws {PlaceChangedError} if a file in `beside` is missing or differs; nothing was created
   */
  create(path: string, data: Uint8Array, options?: PlaceCreateOptions): Promise<boolean>
  /**
   * Reads a whole file, or returns `undefined` if none is visible. That does not prove its absence,
   * because NFS clients cache failed lookups. Only `create` is authoritative.
   */
  read(path: string, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Creates or replaces a file, and creates its parent directories. */
  write(path: string, data: Uint8Array, options?: AbortOptions): Promise<void>
  /** Removes a file if it exists. Do not call it while another node may still try to create it. */
  remove(path: string, options?: AbortOptions): Promise<void>
}

export interface PlaceFile {
  readonly path: string
  readonly data: Uint8Array
}

export interface PlaceCreateOptions extends AbortOptions {
  /**
   * Files created earlier in the same directory, which identify it. They are read first, through
   * the same directory handle in which the new file is created, and no directory is created. So
   * nothing is written to the empty mount point of an unmounted NAS. Without any, the parent
   * directories are created.
   */
  readonly beside?: readonly PlaceFile[]
}

const NAME = /^[\w-](?:[\w.-]*[\w-])?$/

/**
 * Validates the arguments of a witness call.
 * @throws {RangeError} as every {@link Place} does
 */
export function checkPlaceCall(
  path: string,
  data?: Uint8Array,
  beside: readonly PlaceFile[] = [],
): void {
  checkType('path', path, 'string')
  if (path.length > PLACE_PATH_LENGTH_MAX || !path.split('/').every((name) => NAME.test(name))) {
    throw new RangeError(
      `path must be plain names with / between them, ${PLACE_PATH_LENGTH_MAX} characters at ` +
        `most, got ${JSON.stringify(path)}`,
    )
  }
  if (data !== undefined && data.length > PLACE_FILE_BYTES_MAX) {
    throw new RangeError(`data must have at most ${PLACE_FILE_BYTES_MAX} bytes, got ${data.length}`)
  }
  if (beside.length > PLACE_BESIDE_MAX) {
    throw new RangeError(`beside must name at most ${PLACE_BESIDE_MAX} files, got ${beside.length}`)
  }
  for (const known of beside) {
    checkPlaceCall(known.path, known.data)
    if (folderOf(known.path) !== folderOf(path)) {
      throw new RangeError(`beside must be in the folder of ${path}, got ${known.path}`)
    }
  }
}

function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/') + 1)
}
