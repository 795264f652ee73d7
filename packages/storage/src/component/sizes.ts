import { UsageError } from '@mycelium/component'
import { bytesText } from '@mycelium/component/core'
import { BLOCK_BYTES, VOLUME_BYTES_MAX } from '../constants.ts'
import type { Behind } from '../core/record.ts'

const UNITS = 'KMGT'

/**
 * Parses a size as `truncate` does: G, Gi and GiB are powers of 1,024, and GB of 1,000. It rounds
 * up to whole blocks.
 */
export function parseSize(text: string): number {
  const [, digits, unit = '', suffix] =
    /^(\d+(?:\.\d+)?) ?([KMGT])(I|IB|B)?$/.exec(text.toUpperCase()) ?? []
  const bytes = Number(digits) * (suffix === 'B' ? 1_000 : 1_024) ** (UNITS.indexOf(unit) + 1)
  if (bytes > 0 && bytes <= VOLUME_BYTES_MAX) return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
  throw new UsageError(
    `a size must look like 500M, 10G or 1.5T, and be at most ${renderSize(VOLUME_BYTES_MAX)}, ` +
      `got ${JSON.stringify(text)}`,
  )
}

export function renderSize(bytes: number): string {
  return bytesText(bytes, { decimals: 2, smallest: 'KiB' })
}

export function renderBehind(behind: Behind | undefined): string {
  if (behind === undefined) return 'behind by an unknown amount'
  const since = new Date(behind.since).toISOString().replace(/[.]\d+/, '')
  return `behind since ${since} by about ${renderSize(behind.bytes)}`
}
