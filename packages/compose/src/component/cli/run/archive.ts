import { UsageError } from '@mycelium/component'
import { listArchivedImages } from '@mycelium/images'
import type { AbortOptions } from '@mycelium/interface'

export function isArchiveName(name: string): boolean {
  return /\.(?:tgz|tar(?:\.(?:gz|xz|zst|bz2))?)$/.test(name)
}

/** Returns the name of the only image in an archive. */
export async function imageIn(path: string, options: AbortOptions): Promise<string> {
  const names = await listArchivedImages(path, options).catch((cause: unknown) => {
    options.signal?.throwIfAborted()
    throw new UsageError((cause as Error).message, { cause })
  })
  const [name, ...others] = names
  if (name !== undefined && others.length === 0) return name
  throw new UsageError(`${path} has the images ${JSON.stringify(names)}`, {
    remedy: `name one, and give --archive ${path}`,
  })
}
