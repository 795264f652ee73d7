import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { shortOrLong } from '@mycelium/test-support/long-form'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { KNOWN_BUGS } from './known-bugs.ts'
import { snapshotsStayExact } from './power-loss-model.ts'

test('a snapshot never changes, and a rollback is all or nothing', async () => {
  await fc.assert(snapshotsStayExact, { numRuns: shortOrLong(20, 2_000) })
}, 1_800_000)

test('each known bug is found', async ({ signal }) => {
  const program = join(import.meta.dirname, '../programs/find-known-bugs.ts')
  const args = ['--conditions=@mycelium/source', program]
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal })
  for (const name of Object.keys(KNOWN_BUGS))
    expect(stdout).toMatch(new RegExp(`${name} => .*(has changed|damaged|not reported)`))
}, 600_000)
