/** Recognises the errors with which a disk rejects writes. */
import { constants } from 'node:os'

/** The reason why a disk rejects writes. */
export interface DiskRefusal {
  /**
   * `full` needs space, `read-only` is by mount option or after errors, `broken` is device failure.
   */
  readonly kind: 'full' | 'read-only' | 'broken'
  /** The system's error text, such as `no space left on device`. */
  readonly words: string
}

const ERRNOS: Partial<Record<string, number>> = constants.errno
const { EDQUOT, EIO, ENOSPC, EROFS } = constants.errno
/** Refusals by errno, because not every Node version has a code for `EDQUOT`. */
const REFUSALS: ReadonlyMap<number, DiskRefusal> = new Map([
  [ENOSPC, { kind: 'full', words: 'no space left on device' }],
  [EDQUOT, { kind: 'full', words: 'disk quota exceeded' }],
  [EROFS, { kind: 'read-only', words: 'read-only file system' }],
  [EIO, { kind: 'broken', words: 'i/o error' }],
])

/** The maximum number of causes to follow, since the chain may be a cycle. */
const CAUSES_MAX = 16

/**
 * Returns the disk refusal behind an error or one of its causes, or `undefined` if there is none.
 */
export function diskRefusalOf(error: unknown): DiskRefusal | undefined {
  let one = error
  for (let count = 0; count < CAUSES_MAX && one instanceof Error; count++, one = one.cause) {
    const { errno = 0, code = '' } = one as NodeJS.ErrnoException
    // On Windows, libuv numbers errors differently from the system.
    const named = process.platform === 'win32' ? ERRNOS[code] : undefined
    const refusal = REFUSALS.get(named ?? Math.abs(errno))
    if (refusal !== undefined) return refusal
  }
  return undefined
}
