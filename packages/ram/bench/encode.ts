/**
 * Measures each step of encoding and applying on one core, in GB/s of pages, against memcpy of the
 * same pages. Samples alternate in one C++ program.
 */
import { runNativeBenchmark } from '@mycelium/test-support/native-build'

const SAMPLES = 9

export async function bench(): Promise<readonly object[]> {
  const { figures } = await runNativeBenchmark<{ readonly figures: readonly object[] }>(
    'page_codec',
    SAMPLES,
  )
  return figures
}
