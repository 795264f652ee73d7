import { UsageError } from '@mycelium/component'
import type { CommandInput } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'

/** Of a disk. */
const BLOCK_BYTES = 4_096
const MEBIBYTE = 2 ** 20
/** Beside a system disk. Only what is written takes room. */
const BLANK_MEBIBYTES = 16_384

type Wishes = Pick<
  CommandInput<'vm.create'>,
  'image' | 'survive' | 'diskMebibytes' | 'encrypt' | 'unprotected' | 'pacing' | 'systemDisk'
>

/** @throws {UsageError} something is asked for that only the other kind of VM has */
export function checkSurvival(wishes: Wishes): void {
  const { survive = 'memory', diskMebibytes, encrypt, unprotected, pacing, systemDisk } = wishes
  if (survive === 'restart' && !systemDisk)
    throw new UsageError('restart is for a VM with a system disk: take --survive disk')
  if (survive === 'memory') {
    if ((diskMebibytes === undefined || systemDisk) && encrypt !== true) return
    throw new UsageError(`${encrypt ? '--encrypt' : '--disk'} is for a volume: add --survive disk`)
  }
  if (unprotected === 'continue' && pacing === undefined) return
  const what = pacing ? '--best-effort (distributedRAM in a manifest)' : '--unprotected hold'
  throw new UsageError(`with --survive ${survive} no memory is copied: leave out ${what}`)
}

/**
 * What a new definition says of what survives.
 *
 * @param diskBytes - of the disk of its image; nothing: that has none
 * @throws {UsageError} the image does not fit
 */
export function planSurvival(
  { image, survive = 'memory', diskMebibytes, encrypt = false, systemDisk }: Wishes,
  diskBytes: number | undefined,
): Pick<VmDefinition, 'version' | 'survive' | 'disk' | 'volume' | 'isStopped'> {
  const imageBytes = systemDisk ? (diskMebibytes ?? BLANK_MEBIBYTES) * MEBIBYTE : diskBytes
  if (survive === 'memory') {
    const bytes = Math.ceil((imageBytes ?? 0) / BLOCK_BYTES) * BLOCK_BYTES
    return { version: 2, isStopped: false, ...(imageBytes !== undefined && { disk: { bytes } }) }
  }
  if (imageBytes === undefined) {
    throw new UsageError(
      `${image} has no disk that could survive: import one with --disk, or --survive memory`,
    )
  }
  const least = Math.ceil(imageBytes / MEBIBYTE)
  const mebibytes = diskMebibytes ?? least
  if (mebibytes < least) {
    throw new UsageError(
      `the disk of ${image} has ${least} MiB, more than ${mebibytes}: --disk ${least}`,
    )
  }
  const volume = { bytes: mebibytes * MEBIBYTE, isEncrypted: encrypt, stage: 'planned' } as const
  // It is started when its image is written.
  return { version: 3, survive, volume, isStopped: true }
}
