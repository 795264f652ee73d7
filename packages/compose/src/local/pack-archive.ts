/** Packs a local file or directory as a tar archive, with owners, modes, times and links. */
import { isUtf8 } from 'node:buffer'
import { type BigIntStats, constants } from 'node:fs'
import { lstat, open, opendir, readlink, realpath } from 'node:fs/promises'
import { paxHeader, TAR_END_BYTES, tarPadding, ustarHeader } from '@mycelium/interface/tar'
import { type CopySource, namesDirectory, sourceNameOf } from '../core/data/copy-plan.ts'
import { DataRefusedError } from '../errors.ts'
import { reasonOf } from '../read/project-folder.ts'

export interface LocalSource extends CopySource {
  /** Streams the archive, in which the source has the path `rootName`. */
  readonly pack: (rootName: string) => AsyncIterable<Uint8Array>
}

interface Packing {
  readonly warn: (line: string) => void
  /** The archived names of the files that have further hard links, by device and inode. */
  readonly linked: Map<string, Buffer>
}

const SLASH = Buffer.from('/')

/** @throws {DataRefusedError} if there is nothing to copy at `path` */
export async function openLocalSource(
  path: string,
  { followsLink, warn }: Pick<Packing, 'warn'> & { readonly followsLink: boolean },
): Promise<LocalSource> {
  const refuse = (error: unknown): never => {
    throw new DataRefusedError(`${path} cannot be read: ${reasonOf(error)}`, { cause: error })
  }
  const real = followsLink || namesDirectory(path) ? await realpath(path).catch(refuse) : path
  const found = await lstat(real).catch(refuse)
  if (!found.isDirectory() && !found.isFile() && !found.isSymbolicLink())
    refuse(new Error('it is a socket, pipe or device'))
  return {
    kind: found.isDirectory() ? 'directory' : 'file',
    name: sourceNameOf(path),
    async *pack(rootName) {
      const root = { path: Buffer.from(real), name: Buffer.from(rootName) }
      yield* entriesOf(root, { warn, linked: new Map() })
      yield new Uint8Array(TAR_END_BYTES)
    },
  }
}

/** Paths are bytes here, because a file name need not be UTF-8. */
async function* entriesOf(
  { path, name }: Readonly<Record<'path' | 'name', Buffer>>,
  packing: Packing,
): AsyncGenerator<Uint8Array> {
  const found = await lstat(path, { bigint: true })
  const inode = `${found.dev} ${found.ino}`
  const original = packing.linked.get(inode)
  if (found.isDirectory()) {
    yield headerOf(found, { name, flag: '5' })
    for await (const entry of await opendir(path, { encoding: 'latin1' })) {
      const below = (above: Buffer): Buffer =>
        Buffer.concat([above, SLASH, Buffer.from(entry.name, 'latin1')])
      yield* entriesOf({ path: below(path), name: below(name) }, packing)
    }
  } else if (found.isSymbolicLink())
    yield headerOf(found, { name, flag: '2', target: await readlink(path, 'buffer') })
  else if (!found.isFile())
    packing.warn(`${path.toString()} is a socket, pipe or device, and is not copied`)
  else if (original) yield headerOf(found, { name, flag: '1', target: original })
  else {
    if (found.nlink > 1) packing.linked.set(inode, name)
    // The file may have been replaced with a link or a pipe since it was found.
    await using file = await open(path, constants.O_NOFOLLOW | constants.O_NONBLOCK)
    yield headerOf(found, { name, flag: '0' })
    let size = 0
    for await (const chunk of file.createReadStream({ autoClose: false })) {
      size += (chunk as Buffer).length
      if (size > found.size) break
      yield chunk as Buffer
    }
    if (size !== Number(found.size))
      throw new Error(`${path.toString()} has changed while it was read`)
    yield tarPadding(size)
  }
}

function headerOf(
  { mode, uid, gid, mtimeMs, size }: BigIntStats,
  { name, flag, target }: { name: Buffer; flag: string; target?: Buffer },
): Uint8Array {
  // A pax record holds text. The engine prefers GNU's records for long names, which hold bytes.
  const asBytes = (flag: 'L' | 'K', bytes: Buffer | undefined): Uint8Array[] =>
    bytes === undefined || isUtf8(bytes)
      ? []
      : [
          ustarHeader({ path: '', flag, mode: 0, size: bytes.length }),
          bytes,
          tarPadding(bytes.length),
        ]
  return Buffer.concat([
    ...asBytes('L', name),
    ...asBytes('K', target),
    paxHeader({
      ...{ path: name.toString(), flag, mode: Number(mode) & 0o7777 },
      ...{ uid: Number(uid), gid: Number(gid), mtime: Number(mtimeMs) / 1_000 },
      ...(flag === '0' && { size: Number(size) }),
      ...(target && { target: target.toString() }),
    }),
  ])
}
