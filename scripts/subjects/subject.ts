/** The types of the manifest in subjects.ts, and the functions with which it is written. */
import type { CondaSet } from '../../test-support/conda-programs.ts'
import { packagePath } from '../../test-support/package-paths.ts'

export const FORMS = ['short', 'long'] as const
export type FormName = (typeof FORMS)[number]

/**
 * What a subject needs besides the tools that `npm test` installs. The runner installs all but
 * `root` and `nas`, whose packages start file servers. with-node.sh lists Debian's packages.
 */
export type Need =
  | 'root'
  | 'qemu'
  | CondaSet
  | 'acme'
  | 'arm64'
  | 'arm64-guest'
  | 'browser'
  | 'ceph'
  | 'curl'
  | 'discovery'
  | 'format'
  | 'lintian'
  | 'mmdebstrap'
  | 'nas'
  | 'places'
  | 'pods'
  | 'registry'
  | 'shell'
  | 'spin'
  | 'tpm'
  | 'vnc'

/** One run of a script of package.json. */
export interface Step {
  readonly script: string
  readonly args: readonly string[]
  /** How it reports its results. An exit code counts as one test. */
  readonly report: 'vitest' | 'tap' | 'exit code'
}

export interface Form {
  /** What the form tests. That of a long form says what it adds. */
  readonly covers: string
  /** The steps after the test files. A long form has those of the short form by default. */
  readonly steps?: readonly Step[]
  /** What it needs besides the needs of its subject. */
  readonly needs?: readonly Need[]
  /** If true, nothing runs beside it: it keeps two cores busy, or has leases of a second. */
  readonly isExclusive?: boolean
}

export interface Subject {
  /** Its name, and that of its directory in `e2e/` if it has one. */
  readonly name: string
  /** The packages that it is about. A change to one of them always makes both results stale. */
  readonly packages: readonly string[]
  readonly needs: readonly Need[]
  /** Patterns for its test files outside its directory, from the root of the repository. */
  readonly tests?: readonly string[]
  /** Patterns for files that it reads, unless its tests name them by a relative path. */
  readonly reads?: readonly string[]
  /** If true, CI always runs its short form. */
  readonly isAlways?: boolean
  readonly short: Form
  /** It has only the test files that use `test-support/long-form.ts`. */
  readonly long?: Form
}

/** Returns a step whose script prints TAP. */
export function tap(script: string, ...args: readonly string[]): Step {
  return { script, args, report: 'tap' }
}

/** Returns a step that passes if its script exits with 0. */
export function exitCode(script: string, ...args: readonly string[]): Step {
  return { script, args, report: 'exit code' }
}

/** Returns a step whose script runs vitest. */
export function vitest(script: string, ...args: readonly string[]): Step {
  return { script, args, report: 'vitest' }
}

/** Returns patterns for the system tests of packages. The smoke tests among them are left out. */
export function systemTests(...packages: readonly string[]): string[] {
  return packages.map((name) => packagePath(`${name}/test/**/*.node.spec.ts`))
}

/** Returns the paths of test files, which begin with a package and lack `.spec.ts`. */
export function packageTests(...paths: readonly string[]): string[] {
  return paths.map((path) => packagePath(`${path}.spec.ts`))
}
