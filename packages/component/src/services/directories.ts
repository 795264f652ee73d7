import type { AbortOptions } from '@mycelium/interface'

/** A directory of this machine, and what it is used for. */
export interface DirectoryUse {
  readonly path: string
  /** Such as `a witness`. It is stored, and a permission for one purpose gives none for another. */
  readonly purpose: string
}

/** A directory that a peer or the shared state has named. */
export interface NamedDirectory extends DirectoryUse {
  /**
   * Returns whether the directory already has a file that proves this use. It must not write. A
   * rejection counts as false.
   */
  hasMarker(): Promise<boolean>
}

/** Decides which directories other machines may make this node use, and audits that. */
export interface Directories {
  /** Records that a command on this node's own socket has chosen a directory. */
  choose(use: DirectoryUse, options: AbortOptions): Promise<void>
  /**
   * Resolves if the directory is below `/mnt`, `hosted` in the data directory or one of
   * `allowedDirectories`, if this node has chosen it, or if it has or had the marker. Call it
   * before any other access. Rejects with `ERR_NODE_NOT_READY`, the same whatever is there.
   */
  check(named: NamedDirectory, options: AbortOptions): Promise<void>
}

/**
 * Returns the `directories` of a context. Only one that was built by hand lacks them.
 *
 * @throws {TypeError} if they are missing
 */
export function directoriesOf({
  directories,
}: {
  readonly directories?: Directories
}): Directories {
  if (directories) return directories
  throw new TypeError('context must have directories')
}
