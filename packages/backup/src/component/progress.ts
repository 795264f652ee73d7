import { renderSize } from '@mycelium/storage/component'
import type { Progress } from '../types.ts'
import type { Context, Job } from './context.ts'

/** The least time between two lines about one transfer. */
const LINE_INTERVAL_MS = 5_000

/** Announces a transfer, and returns the callback that reports how far it has come. */
export function reportProgress(
  { clock }: Context,
  { onProgress }: Job,
  what: string,
): (progress: Progress) => void {
  let saidAt = clock.now()
  onProgress(what)
  return (progress) => {
    const { doneBytes, totalBytes } = progress.used ?? progress
    if (totalBytes === 0 || clock.now() < saidAt + LINE_INTERVAL_MS) return
    saidAt = clock.now()
    onProgress(
      `${what}: ${Math.floor((100 * doneBytes) / totalBytes)} % of ${renderSize(totalBytes)}`,
    )
  }
}
