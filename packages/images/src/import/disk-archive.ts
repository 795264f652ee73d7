/** Takes the disk out of a zip archive, a tar archive or an OVA. */
import { type FileHandle, open, readFile, stat } from 'node:fs/promises'
import { posix } from 'node:path'
import { unescape } from 'node:querystring'
import { crc32 } from 'node:zlib'
import { DISK_NAME, diskFormatOf } from '../core/disk-format.ts'
import { isTar } from '../core/marks.ts'
import { type Ovf, readChecksums, readOvf, severalDisks } from '../core/ovf.ts'
import { listed, quoted, Refusal } from '../core/refusal.ts'
import { TarReader } from '../core/tar.ts'
import { readZip, type ZipEntry } from '../core/zip.ts'
import { archivedName } from './archive.ts'
import { extentsOf } from './disk-files.ts'
import { newDiskPath } from './disk.ts'
import { type Chunks, examineFile, readHead, readPart } from './file-part.ts'
import { writePiece, writeSparse } from './sparse.ts'
import { unpacked } from './unpack.ts'
import { diskBudget, measure, type Workspace } from './workspace.ts'

/** The most entries of an archive, which leaves room for all extents of a split disk. */
export const MEMBERS_MAX = 1_024
/** The largest OVF or manifest. Most of a long OVF is the text of licenses. */
export const OVF_BYTES_MAX = 4_194_304

/** The paths of the extracted files, by their names in the archive, which are only keys. */
type Members = ReadonlyMap<string, string>

/** A disk in the workspace, in any format. */
export interface FoundDisk {
  readonly path: string
  /** For the descriptor of a VMDK: the files that it lists, in its order. */
  readonly extentPaths: readonly string[]
  readonly ovf?: Ovf
}

/** @throws {Refusal} if the archive is damaged, or does not hold exactly one disk */
export async function extractDisk(archive: string, workspace: Workspace): Promise<FoundDisk> {
  const extract = isTar(await readHead(archive)) ? extractTar : extractZip
  // macOS adds a file of attributes for each real one.
  const members = new Map(
    [...(await extract(archive, workspace))].filter(([name]) => !/(?:^|\/)\._/.test(name)),
  )
  const [ovfName, ...others] = [...members.keys()].filter((name) => /\.ovf$/i.test(name))
  if (ovfName === undefined) return await diskNamed(members, await onlyDisk(members))
  await checkManifests(members, workspace)
  const names = new Set<string>()
  // Some publishers include an OVF for each hypervisor, all for the same disk.
  const read = async (name: string): Promise<Ovf> => {
    const one = readOvf(await readDocument(members, name))
    const literal = beside(name, one.diskName)
    names.add(members.has(literal) ? literal : beside(name, unescape(one.diskName)))
    return one
  }
  const ovf = await read(ovfName)
  for (const name of others) await read(name)
  const [diskName = ''] = names
  if (names.size > 1) throw severalDisks([...names])
  return { ...(await diskNamed(members, diskName)), ovf }
}

async function diskNamed(members: Members, name: string): Promise<FoundDisk> {
  const path = pathOf(members, name)
  const extents = await extentsOf(path)
  return { path, extentPaths: extents.map((one) => pathOf(members, beside(name, one.name))) }
}

async function onlyDisk(members: Members): Promise<string> {
  const [disks, extents] = [new Set<string>(), new Set<string>()]
  for (const [name, path] of members) {
    if (DISK_NAME.test(name) || diskFormatOf(await readHead(path))) disks.add(name)
    for (const extent of await extentsOf(path)) extents.add(beside(name, extent.name))
  }
  const [name, ...others] = [...disks].filter((one) => !extents.has(one))
  if (name === undefined)
    throw new Refusal(`it holds no disk, only ${listed([...members.keys()]) || 'directories'}`)
  if (others.length > 0) throw severalDisks([name, ...others])
  return name
}

async function checkManifests(members: Members, workspace: Workspace): Promise<void> {
  const digests = new Map<string, string>()
  for (const manifest of [...members.keys()].filter((name) => /\.mf$/i.test(name))) {
    for (const { name, algorithm, digest } of readChecksums(
      await readDocument(members, manifest),
    )) {
      const path = pathOf(members, beside(manifest, posix.basename(name)))
      const key = `${algorithm} ${path}`
      if (!digests.has(key))
        digests.set(key, (await measure(path, { ...workspace, algorithm })).digest)
      if (digests.get(key) !== digest)
        throw new Refusal(`${quoted(name)} does not match the checksum in its manifest`)
    }
  }
}

async function readDocument(members: Members, name: string): Promise<Uint8Array> {
  const path = pathOf(members, name)
  if ((await stat(path)).size <= OVF_BYTES_MAX) return await readFile(path)
  throw new Refusal(`${quoted(name)} has more than ${OVF_BYTES_MAX} bytes`)
}

function beside(document: string, name: string): string {
  return archivedName(posix.join(posix.dirname(document), name))
}

function pathOf(members: Members, name: string): string {
  const path = members.get(name)
  if (path === undefined) throw new Refusal(`it refers to ${quoted(name)}, which is not in it`)
  return path
}

function checkCount(entries: number): void {
  if (entries > MEMBERS_MAX) throw new Refusal(`it has more than ${MEMBERS_MAX} entries`)
}

async function extractTar(archive: string, workspace: Workspace): Promise<Members> {
  const members = new Map<string, string>()
  const [reader, count] = [new TarReader(), diskBudget(workspace)]
  let file: FileHandle | undefined
  let entries = 0
  try {
    for await (const chunk of readPart({
      path: archive,
      start: 0,
      bytes: (await stat(archive)).size,
    })) {
      workspace.signal?.throwIfAborted()
      for (const part of reader.push(chunk)) {
        if (part.type === 'content') {
          if (file) count(0, await writePiece(file, part))
          continue
        }
        checkCount(++entries)
        await file?.close()
        file = undefined
        if (part.entry.type !== 'file') continue
        count(part.entry.bytes, 0)
        const path = newDiskPath(workspace)
        members.set(archivedName(part.entry.path), path)
        file = await open(path, 'wx')
        await file.truncate(part.entry.bytes)
      }
    }
  } finally {
    await file?.close()
  }
  reader.end('optional')
  return members
}

async function extractZip(archive: string, workspace: Workspace): Promise<Members> {
  const entries: ZipEntry[] = []
  await examineFile(archive, (read, bytes) => {
    for (const entry of readZip(read, bytes)) checkCount(entries.push(entry))
  })
  const members = new Map<string, string>()
  const count = diskBudget(workspace)
  for (const entry of entries.filter(({ name }) => !name.endsWith('/'))) {
    const path = newDiskPath(workspace)
    members.set(archivedName(entry.name.replaceAll('\\', '/')), path)
    await writeSparse(path, contentOf(archive, entry, workspace), count)
  }
  return members
}

async function* contentOf(path: string, entry: ZipEntry, workspace: Workspace): Chunks {
  const what = quoted(entry.name)
  const packing = entry.isDeflated ? 'deflate' : undefined
  let crc = 0
  for await (const chunk of unpacked(readPart({ ...entry, path }), { packing, what }, workspace)) {
    crc = crc32(chunk, crc)
    yield chunk
  }
  if (crc !== entry.crc) throw new Refusal(`${what} is damaged: its CRC-32 does not match`)
}
