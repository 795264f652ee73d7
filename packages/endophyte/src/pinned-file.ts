import { closeSync, openSync } from 'node:fs'

/**
 * Keeps a file open, so that it stays usable even if its path is replaced or removed. A host
 * process keeps running while updates replace programs and images are removed.
 */
export class PinnedFile implements Disposable {
  readonly fd: number

  /** @throws the system's error */
  constructor(path: string) {
    this.fd = openSync(path, 'r')
  }

  /** A path through which this process and its children can open or execute the file. */
  get path(): string {
    return `/proc/${process.pid}/fd/${this.fd}`
  }

  [Symbol.dispose](): void {
    closeSync(this.fd)
  }
}

/**
 * Returns a function that finds a bundled file on first use and pins it for the life of the
 * process. That function returns the file's stable path.
 */
export function pinOnFirstUse(find: () => string): () => string {
  let kept: PinnedFile | undefined
  return () => (kept ??= new PinnedFile(find())).path
}
