/** The environment variables that make a benchmark measure fewer rows, or other sizes. */

/**
 * Returns the value of `BENCH_NAME`, or `fallback` if it is not set.
 * @throws {RangeError} if it is not a number of at least 0
 */
export function benchNumber(name: string, fallback: number): number {
  const value = Number(process.env[`BENCH_${name}`] ?? fallback)
  if (value >= 0) return value
  throw new RangeError(`BENCH_${name} must be a number of at least 0`)
}

/**
 * Returns those of `all` that `BENCH_NAME` lists with commas, or all if it is not set.
 * @throws {RangeError} if it lists another
 */
export function benchKinds<Kind extends string>(all: readonly Kind[], name = 'KIND'): Kind[] {
  const wanted = process.env[`BENCH_${name}`]?.split(',') ?? all
  if (wanted.every((one) => all.includes(one as Kind)))
    return all.filter((one) => wanted.includes(one))
  throw new RangeError(`BENCH_${name} must list some of ${all.join(',')}`)
}
