/**
 * Warns of three mistakes that would otherwise damage or lose an image without any sign. Only the
 * simple calls are checked. A VM's host takes checkpoints in steps, and promotes with options.
 */
import { warnOnce } from '@mycelium/interface/arguments'
import { countDiffering } from './core/page-set.ts'
import type { EpochCapture } from './primary-types.ts'
import type { Region } from './region-types.ts'
import { isClosed } from './region.ts'

/** The first checkpoints are all checked, and later one in this many, since a check is a scan. */
const CHECKED_CHECKPOINTS = 32
/** The largest image that a promotion verifies. Hashing it takes some tens of milliseconds. */
const VERIFIED_BYTES_MAX = 256 * 2 ** 20

/**
 * Warns if pages were written since a capture began, or if no standby will get the checkpoint.
 * @param count - the number of earlier checkpoints
 */
export async function warnOfCapture(
  epoch: EpochCapture,
  { count, hasStandby }: { readonly count: number; readonly hasStandby: boolean },
): Promise<void> {
  if (!hasStandby) {
    const text = 'a checkpoint was taken without any standby'
    warnOnce(
      'MYCELIUM_MISUSE',
      `${text}: it is safe only if its acknowledgement's "by" is not empty`,
    )
  }
  if (count >= CHECKED_CHECKPOINTS && count % CHECKED_CHECKPOINTS !== 0) return
  if ((await epoch.captureTail()) === 0) return
  const text = 'the region was written during checkpoint(), which can tear the image'
  warnOnce('MYCELIUM_MISUSE', `${text}: write only after it has resolved, or use replicate()`)
}

/** Warns if a promoted region differs from the page hashes of its checkpoint. */
export async function warnOfStandbyWrites(region: Region, hashes: Uint8Array): Promise<void> {
  if (region.bytes > VERIFIED_BYTES_MAX || isClosed(region)) return
  if (countDiffering(hashes, await region.hashPages()) === 0) return
  const text = "a standby's region was written before promote()"
  warnOnce('MYCELIUM_MISUSE', `${text}, so its image differs from the primary's checkpoint`)
}
