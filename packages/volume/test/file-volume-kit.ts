/** Helpers that open a file volume on unreliable files. */
import { FileVolume, type FileVolumeInit } from '../src/file-volume.ts'
import type { StoredFile } from '../src/stored-file.ts'
import { createMemoryFile, UnreliableFile } from './unreliable-file.ts'

/** The two files of a volume, which persist across openings. */
export interface Files {
  readonly image: StoredFile
  readonly sums: StoredFile
}

export type Rest = Partial<Omit<FileVolumeInit, keyof Files>>

export interface Opened {
  readonly volume: FileVolume
  readonly image: UnreliableFile
  readonly sums: UnreliableFile
}

export const memoryFiles = (): Files => ({ image: createMemoryFile(), sums: createMemoryFile() })

/** Opens a volume on files that can fail. */
export function openUnreliable(
  files: Files,
  rest: Rest & { readonly sizeBytes: number },
  isNew = false,
): Opened {
  const image = new UnreliableFile(files.image, isNew)
  const sums = new UnreliableFile(files.sums, isNew)
  const volume = new FileVolume({
    id: 'test',
    foreignRegions: 0,
    writer: { epoch: 1n },
    release: async () => {},
    ...rest,
    image,
    sums,
  })
  return { volume, image, sums }
}

/** Simulates a power failure, after which the volume is unusable. */
export async function losePower(
  { volume, image, sums }: Opened,
  isKept: () => boolean = () => false,
): Promise<void> {
  await image.losePower(isKept)
  await sums.losePower(isKept)
  await volume[Symbol.asyncDispose]()
}
