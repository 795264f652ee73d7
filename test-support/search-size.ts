/**
 * Chooses the number of seeds or inputs of a search. The short count keeps the test suite fast, and
 * `MYCELIUM_LONG_SEARCHES=1` selects the long one.
 */
export function searchSize(short: number, long: number): number {
  return process.env['MYCELIUM_LONG_SEARCHES'] === '1' ? long : short
}
