/** The pax format of POSIX, in which the engine takes and gives files of any name and size. */
import type { ProjectFile } from './project-source.ts'

const BLOCK_BYTES = 512
const FLAGS = { file: '0', link: '2', folder: '5' } as const
export const PAX_END_BYTES: number = 2 * BLOCK_BYTES

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)

/** All that comes before a file's content. `mtime` is in seconds since 1970. */
export function paxHeader(file: ProjectFile, mtime: number): Uint8Array[] {
  const { path, uid, gid } = file
  const fields = {
    ...{ path, uid, gid, mtime },
    ...(file.kind === 'file' && { size: file.size }),
    ...(file.kind === 'link' && { linkpath: file.target }),
  }
  const records = encode(Object.entries(fields).map(recordOf).join(''))
  return [
    blockOf('x', { mode: 0, size: records.length }),
    records,
    paxPadding(records.length),
    blockOf(FLAGS[file.kind], { mode: file.mode, size: 0 }),
  ]
}

/** What fills the last block of a content. */
export function paxPadding(size: number): Uint8Array {
  return new Uint8Array((BLOCK_BYTES - (size % BLOCK_BYTES)) % BLOCK_BYTES)
}

/** The text of the only file in an archive, whose name is short. */
export function onlyTextOf(archive: Uint8Array): string {
  const text = (at: number, size: number): string =>
    new TextDecoder().decode(archive.subarray(at, at + size))
  return text(BLOCK_BYTES, parseInt(text(124, 11), 8))
}

/** A record begins with its length, which counts its own digits. */
function recordOf([key, value]: [string, string | number]): string {
  const rest = ` ${key}=${value}\n`
  const bytes = encode(rest).length
  return `${bytes + String(bytes + String(bytes).length).length}${rest}`
}

function blockOf(flag: string, { mode, size }: { mode: number; size: number }): Uint8Array {
  const block = new Uint8Array(BLOCK_BYTES)
  block.set(encode(mode.toString(8)), 100)
  block.set(encode(size.toString(8)), 124)
  block.set(encode(`${' '.repeat(8)}${flag}`), 148) // the checksum counts itself as spaces
  block.set(encode('ustar\0' + '00'), 257)
  block.set(encode(block.reduce((sum, byte) => sum + byte).toString(8)), 148)
  return block
}
