/** Finds the test files of `npm test` and of each subject. */
import { globSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { SMOKE } from '../subjects/quick.ts'
import { type FormName, type Step, type Subject, vitest } from '../subjects/subject.ts'
import { root } from '../../test-support/system.ts'
import { References } from './references.ts'

/** The vitest projects that `npm test` runs without a filter. */
export const QUICK_PROJECTS: readonly string[] = ['unit', 'searches', 'smoke']
/** The only module from which a test learns its form. */
const LONG_FORM = 'test-support/long-form.ts'

/** Returns the files that match patterns. Throws if one matches no file. */
export function matchingFiles(patterns: readonly string[]): string[] {
  return patterns.flatMap((pattern) => {
    const files = globSync(pattern, { cwd: root })
    if (files.length > 0) return files
    throw new Error(`The manifest of subjects names ${pattern}, which does not exist`)
  })
}

/** Returns the test files that vitest runs for a subject. */
export function testFilesOf({ name, tests = [] }: Subject): string[] {
  const own = globSync(`e2e/${name}/**/*.spec.ts`, { cwd: root })
  return [...own, ...matchingFiles(tests)].filter((file) => !SMOKE.includes(file)).sort()
}

/** Returns true if vitest's file filters select a system test. No filter selects all. */
export function selectsSystemTests(filters: readonly string[]): boolean {
  if (filters.length === 0) return true
  const patterns = [
    '{packages,components}/*/test/**/*.node.spec.ts',
    'e2e/!(node_modules)/**/*.spec.ts',
  ]
  const files = globSync(patterns, { cwd: root }).map((file) => join(root, file).toLowerCase())
  // A filter is a part of a path, which may be relative and may end with a line number.
  const parts = filters
    .map((filter) => filter.replace(/:\d+$/, ''))
    .map((part) => (part.startsWith('.') ? resolve(part) : part).toLowerCase())
  return files.some((file) => parts.some((part) => file.includes(part)))
}

/** Returns the test files that use long-form.ts. The others would only repeat the short form. */
function withLongForm(files: readonly string[]): string[] {
  const references = new References()
  return files.filter((file) => references.usedBy([file]).files.has(LONG_FORM))
}

export function stepsOf(subject: Subject, form: FormName): Step[] {
  const files = form === 'short' ? testFilesOf(subject) : withLongForm(testFilesOf(subject))
  // The runner runs several subjects at once, so each gets one worker.
  const tests = files.length === 0 ? [] : [vitest('test', '--no-file-parallelism', ...files)]
  return [...tests, ...(subject[form]?.steps ?? subject.short.steps ?? [])]
}
