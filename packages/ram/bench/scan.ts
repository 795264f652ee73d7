/**
 * Measures the time to find and reprotect dirty pages, against a bare loop over the kernel's
 * PAGEMAP_SCAN. Samples alternate in one C++ program. The target ratio is at most 1.2.
 */
import { runNativeBenchmark } from '@mycelium/test-support/native-build'

const SAMPLES = 101
const VARIANTS = [
  { mebibytes: 256, percent: 0.1 },
  { mebibytes: 256, percent: 3 },
  { mebibytes: 256, percent: 100 },
  { mebibytes: 1_024, percent: 1 },
] as const

/** The output of `native/bench/pagemap_scan.cc`. */
interface Report {
  readonly mebibytes: number
  readonly percent: number
  readonly dirtyPages: number
  readonly samples: number
  readonly oursNs: number
  readonly oursSpreadNs: number
  readonly peerNs: number
}

export async function bench(): Promise<readonly object[]> {
  const figures: object[] = []
  for (const { mebibytes, percent } of VARIANTS) {
    const report = await runNativeBenchmark<Report>('pagemap_scan', mebibytes, percent, SAMPLES)
    figures.push({
      name: `scan of ${mebibytes} MiB, ${report.dirtyPages} pages dirty`,
      unit: 'ms',
      samples: report.samples,
      ours: report.oursNs / 1e6,
      oursSpread: report.oursSpreadNs / 1e6,
      peerName: 'bare PAGEMAP_SCAN loop',
      peer: report.peerNs / 1e6,
    })
  }
  return figures
}
