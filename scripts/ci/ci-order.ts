/**
 * The schedule of CI. Tests with real processes run one set after another at normal priority.
 * Searches and checks run at a low priority beside them, and use the CPU time that they leave.
 */

export interface Tests {
  readonly name: string
  /** The script of package.json that runs them. */
  readonly script: 'test' | 'test:all'
  /** The projects of vitest.config.ts. */
  readonly projects: readonly string[]
}

function tests(script: Tests['script'], projects: readonly string[]): Tests {
  return { name: `${script} (${projects.join(', ')})`, script, projects }
}

/** These scripts install the programs that tests and checks need. They run first, side by side. */
export const INSTALLERS: readonly string[] = ['ci:debian', 'ci:conda']

/** These checks need none of those programs, so they use the CPUs during the downloads. */
export const WHILE_INSTALLING: readonly string[] = [
  'check:lint',
  'check:docs',
  'check:types',
  'check:layers',
  'check:unused',
  'check:format',
  'check:core',
]

/** The tests of the first phase, in order. */
export const SYSTEM_TESTS: readonly Tests[] = [
  tests('test', ['unit', 'smoke']),
  tests('test:all', ['busy-system', 'system']),
]

/** The tests of the second phase, in order. */
export const COMMAND_TESTS: readonly Tests[] = [
  tests('test:all', ['commands']),
  tests('test:all', ['light-commands']),
]

/** The searches, in order. They start with the first phase, at a low priority. */
export const SEARCH_TESTS: readonly Tests[] = [
  tests('test', ['searches']),
  tests('test:all', ['long-searches']),
]

/** These checks only compute, so they may start in the first phase, after the searches. */
export const EARLY: readonly string[] = [
  'check:arm64',
  'check:native',
  ...WHILE_INSTALLING,
  'check:format-native',
]

/** These checks are the longest. They start before all others once the second phase has begun. */
export const FIRST: readonly string[] = [
  'check:first-command',
  'check:kvm',
  'check:rules',
  'check:ended',
]

/** These checks run at normal priority, because their processes hold short leases. */
export const NORMAL_PRIORITY: readonly string[] = ['check:first-command', 'check:data']

/** These checks read what another step produces. They start last, in order, and wait for it. */
export const AFTER: Readonly<Record<string, string>> = {
  'check:tarball': 'check:arm64',
  'check:prebuilds': 'check:arm64',
  'check:package': 'check:arm64',
  'check:publint': 'check:arm64',
  'check:coverage': 'test:all (light-commands)',
}

/**
 * The nice values of the steps. Those that only compute get little more than idle time, so that
 * they fill the waits of the tests. The other checks have timeouts, and need a steady share.
 */
export const NICE = { normal: 0, withTimeouts: 10, computing: 19 } as const

export function niceOfCheck(name: string): number {
  if (NORMAL_PRIORITY.includes(name)) return NICE.normal
  return EARLY.includes(name) ? NICE.computing : NICE.withTimeouts
}
