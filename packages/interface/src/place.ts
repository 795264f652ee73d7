import type { AbortOptions } from './base.ts'
import { PLACE_BESIDE_MAX, PLACE_FILE_BYTES_MAX, PLACE_PATH_LENGTH_MAX } from './constants.ts'

/**
 * Keeps small files for several machines and runs no program of theirs: a folder on a NAS, a
 * bucket. Calls may run concurrently.
 *
 * A path is names with `/` between them. A name has letters of ASCII, digits, `_`, `-` and, but at
 * its ends, `.`. Some places take capitals for small letters. A path is used with `create`, or with
 * `write`, or as a folder of others: never in two of these ways. The place itself is never made.
 *
 * **A change that rejects, by abort too, may have been made, or be made later.** Ask again.
 * Failures are `ERR_PLACE_UNAVAILABLE`, `ERR_PLACE_DENIED`, `ERR_PLACE_FULL`, `ERR_PLACE_CLOSED`.
 */
export interface Place extends AsyncDisposable {
  /**
   * Makes a file, whole and durable, unless there is one. Of all who try a path, one at most gets
   * `true`. `false`: there is one, which may be the caller's own. `read` tells.
   *
   * @throws {PlaceChangedError} a file of `beside` is missing or differs; this call made nothing
   */
  create(path: string, data: Uint8Array, options?: PlaceCreateOptions): Promise<boolean>
  /**
   * All of a file. `undefined`: none is seen. That proves nothing, for a client of NFS remembers
   * for a while that a name was missing: only `create` decides.
   */
  read(path: string, options?: AbortOptions): Promise<Uint8Array | undefined>
  /** Makes or replaces a file, and makes the folders of its path. */
  write(path: string, data: Uint8Array, options?: AbortOptions): Promise<void>
  /** Removes a file, if there is one. Not while somebody may still try to create it. */
  remove(path: string, options?: AbortOptions): Promise<void>
}

export interface PlaceFile {
  readonly path: string
  readonly data: Uint8Array
}

export interface PlaceCreateOptions extends AbortOptions {
  /**
   * Created files of the same folder, by which it is known. They are read first, through the
   * opened folder in which the new file is made, and no folder is made: so nothing lands in the
   * empty folder on which a NAS is not mounted yet. Without any, the folders of the path are made.
   */
  readonly beside?: readonly PlaceFile[]
}

const NAME = /^[\w-](?:[\w.-]*[\w-])?$/

/** @throws {RangeError} as every {@link Place} does for these arguments */
export function checkPlaceCall(
  path: string,
  data?: Uint8Array,
  beside: readonly PlaceFile[] = [],
): void {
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
