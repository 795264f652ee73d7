/** The result of comparing the disks of a guest with replicated memory. */
import * as z from 'zod'

export const diskScrub = z.lazy(() =>
  z.object({
    /** When it has ended, in milliseconds since 1970. */
    at: z.int(),
    /** The standbys that were compared completely. */
    standbys: z.array(z.string()),
    /** The standbys whose disks differed or were damaged, and were resynced. */
    differing: z.array(z.string()),
    differingBytes: z.int(),
    /** The bytes that failed their checksums on the active host, and came from a standby again. */
    repairedBytes: z.int(),
    /** The bytes that are intact on no host. */
    lostBytes: z.int(),
    /** Why it has ended early. */
    failure: z.string().optional(),
  }),
)

export type DiskScrub = z.output<typeof diskScrub>

export const isClean = (scrub: DiskScrub): boolean =>
  scrub.differingBytes + scrub.repairedBytes + scrub.lostBytes === 0

/** Says what a comparison has found. */
export function describeScrub(scrub: DiskScrub): string {
  const { differing, differingBytes, repairedBytes, lostBytes, failure } = scrub
  const size = (bytes: number): string => `${Math.ceil(bytes / 1_024)} KiB`
  const clauses = [
    isClean(scrub) && 'all copies are equal',
    differingBytes > 0 && `${size(differingBytes)} differed on ${differing.join(', ')}`,
    repairedBytes > 0 && `${size(repairedBytes)} were damaged on the active host, and repaired`,
    lostBytes > 0 && `${size(lostBytes)} are damaged on every host`,
    failure,
  ]
  return clauses.filter((clause) => typeof clause === 'string').join('; ')
}
