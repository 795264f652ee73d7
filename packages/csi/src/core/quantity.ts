const POWERS = 'kMGTPE'

/** Parses a Kubernetes Quantity, such as `10Gi`, `1.5G` or `12e6`, into bytes. */
export function parseQuantity(text = ''): number | undefined {
  const [, digits, unit = ''] = /^\+?(\d+\.?\d*|\.\d+)(.*)$/.exec(text) ?? []
  if (digits === undefined) return undefined
  if (/^[KMGTPE]i$/.test(unit))
    return Math.ceil(Number(digits) * 1_024 ** (POWERS.toUpperCase().indexOf(unit.charAt(0)) + 1))
  const exponent = /^[kMGTPE]$/.test(unit)
    ? `e${3 * (POWERS.indexOf(unit) + 1)}`
    : unit.replace(/^m$/, 'e-3')
  return /^(?:e[+-]?\d+)?$/i.test(exponent) ? Math.ceil(Number(digits + exponent)) : undefined
}
