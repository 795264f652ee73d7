/** Calls a server with wrong types, twice, aborted, and after it stopped. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import { createNbdServer } from '../src/index.ts'

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))

test('a server', async () => {
  const calls = { start: [ABORTABLE], setExports: { args: [[]], worksClosed: true } }
  await checkMisuse({ target: createNbdServer({ folder: root }), calls, isPartial: true })
})
