import { stat } from 'node:fs/promises'
import { readSparse } from '@mycelium/images'
import type { AbortOptions, BlockVolume } from '@mycelium/interface'
import { UEFI_AREA_BYTES } from '../core/qemu/firmware.ts'
import type { DiskContent } from '../core/disk/disk-init.ts'
import { DiskError } from '../errors.ts'

/** The size of one copy step. A run of zeroes this long takes no space in a volume. */
const COPY_BYTES = 2 ** 20

/**
 * Copies a raw image sparsely to the start of a volume, without flushing. Rejects with
 * `ERR_ENDOPHYTE_DISK` if it is too large, and with the errors of the file and the volume.
 */
export async function writeImage(
  path: string,
  volume: BlockVolume,
  options: AbortOptions = {},
): Promise<void> {
  await writeAt(0, path, volume, options)
}

/** Like {@link writeImage}, for all that a new disk begins with. */
export async function writeDiskContent(
  { imagePath, variablesPath }: DiskContent,
  volume: BlockVolume,
  options: AbortOptions = {},
): Promise<void> {
  if (variablesPath) await writeAt(0, variablesPath, volume, options)
  if (imagePath) await writeAt(variablesPath ? UEFI_AREA_BYTES : 0, imagePath, volume, options)
}

async function writeAt(
  start: number,
  path: string,
  volume: BlockVolume,
  options: AbortOptions,
): Promise<void> {
  const { size } = await stat(path)
  if (start + size > volume.sizeBytes)
    throw new DiskError(`${path} has ${size} bytes, more than the disk`)
  let offset = start
  for await (const chunk of readSparse(path, { ...options, chunkBytes: COPY_BYTES })) {
    const isEmpty = typeof chunk === 'number'
    // The image may end inside a block of the volume, so its last step is filled with zeroes.
    const steps = isEmpty ? Math.ceil(chunk / COPY_BYTES) : 1
    const bytes = Math.min(steps * COPY_BYTES, volume.sizeBytes - offset)
    if (isEmpty) await volume.writeZeroes(offset, bytes, options)
    else await volume.write(offset, Buffer.concat([chunk], bytes), options)
    offset += bytes
  }
}
