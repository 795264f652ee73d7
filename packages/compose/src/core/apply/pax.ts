/** The Docker engine sends and receives the files of a project as pax archives. */
import { paxHeader } from '@mycelium/interface/tar'
import type { ProjectFile } from '../model/project-source.ts'

const BLOCK_BYTES = 512
const FLAGS = { file: '0', link: '2', folder: '5' } as const

/** Returns the blocks that precede a file's content. `mtime` is in seconds since 1970. */
export function projectFileHeader(file: ProjectFile, mtime: number): Uint8Array {
  const { path, mode, uid, gid } = file
  return paxHeader({
    ...{ path, flag: FLAGS[file.kind], mode, uid, gid, mtime },
    ...(file.kind === 'file' && { size: file.size }),
    ...(file.kind === 'link' && { target: file.target }),
  })
}

/** Returns the text of the only file in an archive. The file's name must be short. */
export function onlyTextOf(archive: Uint8Array): string {
  const text = (at: number, size: number): string =>
    new TextDecoder().decode(archive.subarray(at, at + size))
  return text(BLOCK_BYTES, parseInt(text(124, 11), 8))
}
