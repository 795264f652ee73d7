export interface SizeStyle {
  /** The most decimals. By default a size has about three digits. */
  readonly decimals?: number
  /** The unit below 1 KiB. With `KiB`, such a size is a fraction. */
  readonly smallest?: 'B' | 'bytes' | 'KiB'
}

/** Formats a size with a binary unit, such as `1.5 KiB`. */
export function bytesText(bytes: number, { decimals, smallest = 'B' }: SizeStyle = {}): string {
  const units = [smallest, 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
  const power = Math.floor(Math.log2(Math.max(smallest === 'KiB' ? 1_024 : 1, bytes)) / 10)
  const value = bytes / 1_024 ** power
  return `${Number(value.toFixed(decimals ?? (value < 100 ? 1 : 0)))} ${units[power] ?? ''}`
}

/** Formats a duration for people: `3 d`, `2 h`, `5 min` or `12 s`. */
export function renderDuration(ms: number): string {
  const seconds = Math.round(ms / 1_000)
  const units = [
    [86_400, 'd'],
    [3_600, 'h'],
    [60, 'min'],
  ] as const
  for (const [length, unit] of units) {
    if (seconds >= 2 * length) return `${Math.floor(seconds / length)} ${unit}`
  }
  return `${seconds} s`
}
