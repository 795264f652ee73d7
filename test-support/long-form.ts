/** Selects between the short form of a test, which CI runs, and that of `npm run test:long`. */
import assert from 'node:assert/strict'

/** True in `npm run test:long`. The programs that a test starts inherit the setting. */
export const IS_LONG_FORM: boolean = process.env['MYCELIUM_LONG_TESTS'] === '1'

/** A suffix for the name of a test that the short form skips. It is empty in the long form. */
export const ONLY_LONG: string = IS_LONG_FORM ? '' : ' (not tried: only in the long form)'

/** Returns the value for the form that runs, such as a number of seeds or a list of faults. */
export function shortOrLong<Value>(short: Value, long: Value): Value {
  return IS_LONG_FORM ? long : short
}

/**
 * Asserts that the seeds of a simulation have reached its rare events. The long form must reach all
 * of them, and the short form two thirds.
 * @param coverage - how often each event happened
 */
export function assertReached(
  coverage: Readonly<Record<string, number>>,
  events: readonly string[],
): void {
  const missed = events.filter((event) => !coverage[event])
  assert(missed.length <= shortOrLong(events.length / 3, 0), `no seed reached ${missed.join(', ')}`)
}

/** Returns every fourth of many similar cases in the short form, and all in the long one. */
export function sampleOf<Case>(cases: readonly Case[]): readonly Case[] {
  return cases.filter((_, index) => IS_LONG_FORM || index % 4 === 0)
}
