/** For arguments. @throws {RangeError} */
export function checkRange(
  name: string,
  value: number,
  [min, max]: readonly [number, number],
): void {
  if (Number.isInteger(value) && value >= min && value <= max) return
  throw new RangeError(`${name} must be an integer in ${min}..${max}, got ${value}`)
}
