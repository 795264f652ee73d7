/** Validates `--survive` and its related options, and plans the VM's disk or volume. */
import { UsageError } from '@mycelium/component'
import type { CommandInput } from '../commands.ts'
import type { VmDefinition } from '../definition.ts'

/** The block size of a disk. */
const BLOCK_BYTES = 4_096
const MEBIBYTE = 2 ** 20
/** The default size of the blank disk next to a system disk or an ISO. It is sparse. */
const BLANK_MEBIBYTES = 16_384

type SurvivalRequest = Pick<
  CommandInput<'vm.create'>,
  'image' | 'survive' | 'diskMebibytes' | 'encrypt' | 'unprotected' | 'systemDisk'
> &
  Pick<VmDefinition, 'firmware' | 'tuning' | 'pacing'>

/** @throws {UsageError} an option does not apply to the chosen `survive` mode */
export function checkSurvival(wishes: SurvivalRequest): void {
  const { survive = 'memory', encrypt, unprotected, pacing, systemDisk } = wishes
  if (survive === 'restart' && !systemDisk)
    throw new UsageError('restart is for a VM with a system disk: take --survive disk')
  if (survive === 'memory') {
    if (encrypt !== true && !wishes.tuning?.hugePages) return
    const what = encrypt ? '--encrypt is for a volume' : 'replicated memory has no huge pages'
    throw new UsageError(`${what}: add --survive disk`)
  }
  if (unprotected === 'continue' && pacing === undefined) return
  const what = pacing ? '--best-effort (distributedRAM in a manifest)' : '--unprotected hold'
  throw new UsageError(`with --survive ${survive} no memory is copied: leave out ${what}`)
}

/**
 * Checks a request, and not a definition, which keeps its target when its mode changes.
 * @throws {UsageError} it sets a target delay for a VM whose output never waits for a standby
 */
export function checkMaxDelay({
  survive = 'memory',
  maxDelayMs,
}: Pick<CommandInput<'vm.create'>, 'survive' | 'maxDelayMs'>): void {
  if (survive === 'memory' || !maxDelayMs) return
  throw new UsageError(
    `with --survive ${survive} no response waits for a standby: leave out --max-delay ` +
      '(distributedRAM.maxDelay in a manifest), or choose --survive memory',
  )
}

/**
 * Returns the fields of a new definition that say what survives a host failure.
 *
 * @param diskBytes - the size of the image's disk, or undefined if it has none
 * @throws {UsageError} the image has no disk, or it does not fit
 */
export function planSurvival(
  {
    image,
    survive = 'memory',
    diskMebibytes,
    encrypt = false,
    systemDisk,
    firmware,
  }: SurvivalRequest,
  diskBytes: number | undefined,
): Pick<VmDefinition, 'version' | 'survive' | 'disk' | 'volume' | 'isStopped' | 'growsRoot'> {
  const isBlank = systemDisk === true || (firmware && diskBytes === undefined)
  const imageBytes = isBlank ? (diskMebibytes ?? BLANK_MEBIBYTES) * MEBIBYTE : diskBytes
  if (survive === 'memory' && !firmware && (systemDisk || diskMebibytes === undefined)) {
    const bytes = Math.ceil((imageBytes ?? 0) / BLOCK_BYTES) * BLOCK_BYTES
    return { version: 2, isStopped: false, ...(imageBytes !== undefined && { disk: { bytes } }) }
  }
  if (imageBytes === undefined) {
    if (survive === 'memory') throw new UsageError(`${image} has no disk: import one with --disk`)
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
  const bytes = mebibytes * MEBIBYTE
  if (survive === 'memory')
    return { version: 2, isStopped: false, disk: { bytes }, ...(!firmware && { growsRoot: true }) }
  const volume = { bytes, isEncrypted: encrypt, stage: 'planned' } as const
  // The VM is started once its image has been written to the volume.
  return { version: 3, survive, volume, isStopped: true }
}
