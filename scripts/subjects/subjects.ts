/**
 * The manifest of all tests: for each subject, what it covers, what it needs, and its two forms.
 * The test files in `e2e/NAME/` belong to the subject NAME. `npm run test:all -- --list` prints
 * this manifest with the recorded results.
 */
import { ALWAYS } from './always.ts'
import { GUEST_SUBJECTS } from './guests.ts'
import { NETWORK_SUBJECTS } from './network.ts'
import { REPOSITORY_SUBJECTS } from './repository.ts'
import type { Subject } from './subject.ts'

export const SUBJECTS: readonly Subject[] = [
  ...ALWAYS,
  ...[...GUEST_SUBJECTS, ...NETWORK_SUBJECTS, ...REPOSITORY_SUBJECTS].sort((a, b) =>
    a.name.localeCompare(b.name),
  ),
]
