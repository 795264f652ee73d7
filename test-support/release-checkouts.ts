/** Builds released versions from this repository's history, and keeps them in `build/releases`. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './system.ts'

const COMMITS = readdirSync(join(root, 'released')).filter((name) => /^[\da-f]{7,}$/.test(name))

/** Returns the reason why the releases cannot be built here, as in a shallow clone. */
export function whyNoReleases(): string | undefined {
  const missing = COMMITS.find(
    (commit) => spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status !== 0,
  )
  return missing && `the history lacks the release ${missing}; try: git fetch --unshallow`
}

/** Returns the commits that `released/` records, the latest first. */
export function releasedCommits(): string[] {
  const lengthOf = (commit: string): number =>
    Number(execFileSync('git', ['rev-list', '--count', commit], { cwd: root, encoding: 'utf8' }))
  return COMMITS.toSorted((one, other) => lengthOf(other) - lengthOf(one))
}

/** Returns a built checkout of a release. The first call takes minutes. */
export function buildRelease(commit: string): string {
  const checkout = join(root, 'build/releases', commit)
  const run = (cwd: string, program: string, ...args: readonly string[]): void =>
    void execFileSync(program, args, { cwd, stdio: ['ignore', 2, 2] })
  if (!existsSync(checkout)) {
    const unfinished = `${checkout}.new`
    rmSync(unfinished, { recursive: true, force: true })
    run(root, 'git', 'clone', '--quiet', '--no-checkout', root, unfinished)
    run(unfinished, 'git', 'checkout', '--quiet', '--detach', commit)
    renameSync(unfinished, checkout)
  }
  // Each npm command of a release installs and builds whatever is missing.
  run(checkout, 'npm', 'run', '--silent', 'mycelium', '--', '--version')
  return checkout
}
