/** Asks git about the checkout, and about the commit that was frozen for the next release. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test-support/system.ts'

const FROZEN = join(root, 'e2e/frozen-commit')

export function git(...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: Infinity })
}

/**
 * Returns the frozen commit and those that follow it up to HEAD. The list is empty if no commit is
 * frozen, or if the history of this checkout does not have it, as in a shallow clone.
 */
export function commitsSinceFreeze(): string[] {
  if (!existsSync(FROZEN)) return []
  const frozen = readFileSync(FROZEN, 'utf8').trim()
  const commitsOf = (...args: string[]): string[] => git('rev-list', ...args).match(/\w+/g) ?? []
  if (!commitsOf('HEAD').includes(frozen)) return []
  return [frozen, ...commitsOf('--ancestry-path', `${frozen}..HEAD`)]
}
