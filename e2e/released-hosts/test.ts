/**
 * Runs updates.ts with released versions, and prints TAP. The short form takes the latest release,
 * and the long form all. A built checkout that is named gets the long form.
 *
 *     sudo npm run released-hosts [-- CHECKOUT]
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { shortOrLong } from '../../test-support/long-form.ts'
import { requireRoot } from '../stock/isolation.ts'
import {
  buildRelease,
  releasedCommits,
  whyNoReleases,
} from '../../test-support/release-checkouts.ts'

function testWith(checkout: string, env: NodeJS.ProcessEnv = {}): void {
  const program = [
    '--test-force-exit',
    '--test-reporter=tap',
    join(import.meta.dirname, 'updates.ts'),
  ]
  const { status } = spawnSync(process.execPath, [...process.execArgv, ...program, checkout], {
    stdio: 'inherit',
    env: { ...process.env, ...env },
  })
  if (status !== 0) process.exitCode = status ?? 1
}

requireRoot('npm run released-hosts')
const [named] = process.argv.slice(2)
const lacks = whyNoReleases()
if (named !== undefined) testWith(named, { MYCELIUM_LONG_TESTS: '1' })
else if (lacks !== undefined) console.log(`1..0 # SKIP ${lacks}`)
else {
  for (const commit of releasedCommits().slice(0, shortOrLong(1, Infinity))) {
    console.log(`# the release ${commit}`)
    testWith(buildRelease(commit))
  }
}
