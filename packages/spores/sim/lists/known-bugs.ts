/** Each bug breaks one rule of the changes of members. */
import type { KnownBug } from '../known-bugs.ts'

const LISTING = 'spores/src/core/membership/listing.ts'
const READINESS = 'spores/src/core/membership/readiness.ts'

const BUGS: readonly KnownBug[] = [
  {
    name: 'ready() does not wait for a removal',
    seed: 1,
    file: READINESS,
    right: 'if (leaving.length === 0) return undefined',
    wrong: 'if (leaving.length >= 0) return undefined',
  },
  {
    name: 'one list is enough to remove a member',
    seed: 1,
    file: LISTING,
    right: '.length > half.length)',
    wrong: '.length > 0)',
  },
  {
    name: 'the last list of a failed voter keeps its successor out',
    seed: 3,
    file: LISTING,
    right: ' && !succeeds(node, voter))',
    wrong: ')',
  },
  {
    name: 'a member is removed while a library holds it back',
    seed: 1,
    file: 'spores/src/core/membership/plan-removals.ts',
    right: '{ staying, released }: Listing',
    wrong: '{ staying, leaving: released }: Listing',
  },
  {
    name: 'ready() does not wait for the vote of an emptied directory',
    seed: 2,
    file: READINESS,
    right: 'ownObstacle(survey, { group, listing, wanted }) ??',
    wrong: '',
  },
]

export const LIST_BUGS: readonly KnownBug[] = BUGS.map((bug) => ({ ...bug, simulation: 'lists' }))
