/** Decides whether the kernel can take back the pages of 4 KiB that a guest gives up. */
import type { Finding } from '@mycelium/component/core'
import { FINDINGS } from '../findings.ts'

export interface PageFacts {
  /** Lines of /proc/self/smaps. */
  readonly mappings: string
  /** The text of /sys/kernel/mm/transparent_hugepage/shmem_enabled, with its choice in brackets. */
  readonly sharedHugePages: string
}

/** Returns the advice for a machine with guests. */
export function pageAdvice({ mappings, sharedHugePages }: PageFacts): Finding[] {
  const [, kibibytes = '4'] = /^KernelPageSize:\s*(\d+) kB$/m.exec(mappings) ?? []
  // QEMU asks for huge pages, so `advise` has the same effect as `always`.
  const isHuge = /\[(?:always|within_size|advise|force)\]/.test(sharedHugePages)
  return [
    ...(kibibytes === '4' ? [] : [FINDINGS['large-pages']({ kibibytes })]),
    ...(isHuge ? [FINDINGS['shared-huge-pages']()] : []),
  ]
}
