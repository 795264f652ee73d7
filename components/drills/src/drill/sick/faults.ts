/** The faults of a machine that is sick but does not die, each with its description. */
export const SICK_FAULTS = {
  'writes-hang': 'its disk completes no write',
  'disk-hangs': 'its disk completes no write and no read',
  'slow-disk': 'its disk takes 300 ms for each sync',
  'disk-errors': 'its disk returns errors',
  busy: '40 busy loops compete with it for CPU time',
  'stopped-daemon': 'its daemon is stopped',
  'lossy-link': 'its link loses 5 % of the frames',
  'hung-witness': 'its witness does not answer',
} as const
export type SickFault = keyof typeof SICK_FAULTS

export const DISK_FAULTS = ['writes-hang', 'disk-hangs', 'slow-disk', 'disk-errors'] as const
export type DiskFault = (typeof DISK_FAULTS)[number]

export function isDiskFault(fault: SickFault): fault is DiskFault {
  return DISK_FAULTS.some((one) => one === fault)
}
