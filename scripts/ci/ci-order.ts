/** When the tests and the checks of CI begin: the checks, otherwise, as package.json has them. */

export interface Tests {
  readonly name: string
  /** Of vitest.config.ts. */
  readonly projects: readonly string[]
  /** With the coverage of what runs in vitest's workers. */
  readonly isMeasured: boolean
  /** They only compute, like checks: tests whose processes wait for each other go before. */
  readonly isPatient: boolean
}

/**
 * Together, before all else: searches compute while real processes wait. Vitest empties the folder
 * of reports when it begins to measure, minutes before a search can end.
 */
export const TESTS: readonly Tests[] = [
  {
    name: 'npm test: unit, system',
    projects: ['unit', 'system'],
    isMeasured: true,
    isPatient: false,
  },
  { name: 'npm test: searches', projects: ['searches'], isMeasured: false, isPatient: true },
]

/** Beside the checks, one after the other: they mostly wait. Only their processes are measured. */
export const TESTS_BESIDE: readonly Tests[] = ['commands', 'light-commands'].map((project) => {
  return { name: `npm test: ${project}`, projects: [project], isMeasured: false, isPatient: false }
})

/** They only compute, and begin one after the other when the first of {@link TESTS} has ended. */
export const EARLY: readonly string[] = [
  'check:arm64',
  'check:native',
  'check:lint',
  'check:format',
]

/** Of the others the longest ones begin first, so that the end does not wait for one alone. */
export const FIRST: readonly string[] = [
  'check:first-command',
  'check:kvm',
  'check:rules',
  'check:ended',
]

/** Their processes wait for each other, as those of tests do: they do not stand back for these. */
export const HASTY: readonly string[] = ['check:first-command']

/**
 * Those that look at what another one makes, or pack it, wait for its end, and begin in this order
 * after all others.
 */
export const AFTER: Readonly<Record<string, string>> = {
  'check:tarball': 'check:arm64',
  'check:prebuilds': 'check:arm64',
  'check:publint': 'check:arm64',
  'check:coverage': 'npm test: light-commands',
}
