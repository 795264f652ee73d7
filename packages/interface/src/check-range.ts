/** The lowest and the highest value that an argument may have. Both are allowed. */
export type NumberRange = readonly [min: number, max: number]

/**
 * Checks that the argument `name` is an integer in a range.
 *
 * @throws {RangeError} if it is not
 */
export function checkRange(name: string, value: number, [min, max]: NumberRange): void {
  if (Number.isInteger(value) && value >= min && value <= max) return
  throw new RangeError(`${name} must be an integer in ${min}..${max}, got ${String(value)}`)
}

/**
 * Checks that the argument `name` is in a range. Unlike {@link checkRange}, it allows fractions.
 *
 * @throws {RangeError} if it is outside the range, or `NaN`
 */
export function checkRealRange(name: string, value: number, [min, max]: NumberRange): void {
  if (value >= min && value <= max) return
  throw new RangeError(`${name} must be ${min} to ${max}, got ${String(value)}`)
}
