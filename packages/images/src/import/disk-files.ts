/** Looks at a file before an import, to find out what it is and which files belong to it. */
import { lstat, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { AbortOptions } from '@mycelium/interface'
import { DISK_HEAD_BYTES, DISK_NAME, diskFormatOf, isMarkup } from '../core/disk-format.ts'
import { isTar, isZip, packingOf } from '../core/marks.ts'
import { quoted, Refusal } from '../core/refusal.ts'
import { TarReader } from '../core/tar.ts'
import { type Extent, isDescriptor, readExtents } from '../core/vmdk.ts'
import { GuestImageError, ImageRefusedError } from '../errors.ts'
import { archivedName } from './archive.ts'
import { CHUNK_BYTES, readHead, readPart } from './file-part.ts'
import { unpacked } from './unpack.ts'

/**
 * Whether a file is for the format `disk` rather than `container`, judging by its first MiB. It is
 * false for a file that cannot be unpacked here, since any import of it says why.
 */
export async function isDiskFile(path: string, options: AbortOptions = {}): Promise<boolean> {
  const found = await stat(path)
  if (!found.isFile()) return false
  const head = await readHead(path)
  if (isZip(head)) return true
  try {
    const packed = readPart({ path, start: 0, bytes: found.size })
    let start = Buffer.alloc(0)
    for await (const chunk of unpacked(packed, { packing: packingOf(head), what: 'it' }, options)) {
      start = Buffer.concat([start, chunk])
      if (start.length >= CHUNK_BYTES) break
    }
    if (!isTar(start)) return diskFormatOf(start) !== undefined || isMarkup(start)
    const names = [...new TarReader().push(start)].flatMap((part) =>
      part.type === 'entry' && part.entry.type === 'file' ? [archivedName(part.entry.path)] : [],
    )
    if (names.includes('manifest.json') || names.includes('index.json')) return false
    return names.some((name) => DISK_NAME.test(name))
  } catch (error) {
    options.signal?.throwIfAborted()
    if (error instanceof Refusal || error instanceof GuestImageError) return false
    throw error
  }
}

/**
 * Returns the paths of the extents beside the descriptor of a VMDK, and none for any other file.
 *
 * Rejects with `ERR_IMAGES_REFUSED` if one is missing, elsewhere, or a symbolic link.
 */
export async function listDiskExtents(path: string): Promise<readonly string[]> {
  try {
    const paths = (await extentsOf(path)).map(({ name }) => join(dirname(path), name))
    for (const one of paths) {
      const found = await lstat(one).catch(() => undefined)
      if (!found?.isFile()) throw new Refusal(`its extent ${quoted(one)} is missing or not a file`)
    }
    return paths
  } catch (cause) {
    throw cause instanceof Refusal ? new ImageRefusedError(path, cause.message, { cause }) : cause
  }
}

/** Returns the extents that a file lists, if it is the descriptor of a VMDK. */
export async function extentsOf(path: string): Promise<readonly Extent[]> {
  const found = await stat(path)
  if (!found.isFile()) return []
  const head = await readHead(path)
  if (!isDescriptor(head)) return []
  if (found.size <= DISK_HEAD_BYTES) return readExtents(head)
  throw new Refusal(`its descriptor has more than ${DISK_HEAD_BYTES} bytes`)
}
