import type { Mistake } from '../mistake.ts'

/** The known bugs. Their files are relative to `src/`. */
export const MISTAKES: readonly Mistake[] = [
  {
    name: 'a quorum founds a log',
    file: 'core/founding',
    right: 'heard.length < founders.length - 1',
    wrong: 'heard.length < founders.length - (heard.some((one) => one.choice) ? 2 : 1)',
    foundAs: 'S1',
    firstSeed: 299,
  },
  {
    name: 'f members vouch for a genesis',
    file: 'core/founding',
    right: '> faultsMaxOf(founders.length)',
    wrong: '>= faultsMaxOf(founders.length)',
    foundAs: 'S1',
  },
  {
    name: 'an emptied member takes the latest genesis that it hears of',
    file: 'core/founding',
    right: 'if (others.some((one) => one.log !== first?.log)) return undefined',
    wrong: 'if (others.length > 0) return { ...others.at(-1).choice, isFounded: false }',
    foundAs: 'L1',
    firstSeed: 89,
  },
  {
    name: 'every member composes a genesis',
    file: 'core/founding',
    right: 'seat.signer !== founders[0]?.signer',
    wrong: 'false',
    foundAs: 'L1',
  },
]
