/**
 * Tracks where two disks may differ. It uses no Node APIs, so other cores can import it.
 *
 * @packageDocumentation
 */
export { SUM_BYTES } from './constants.ts'
export {
  DISK_BYTES_MAX,
  DiskHistory,
  lackingAt,
  originOf,
  REGION_BYTES,
} from './core/disk-history/disk-history.ts'
export type { DiskEnd, DiskOrigin, DiskWrite } from './core/disk-history/disk-history.ts'
export { DiskMap } from './core/disk-history/disk-map.ts'
export type { Refusal } from './core/disk-history/disk-map.ts'
export { generationOfEpoch } from './core/generation.ts'
