/** Calls a witness and a file store with wrong types, twice, aborted, and after closing. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ABORTABLE, type Calls, checkMisuse } from '@mycelium/test-support/misuse'
import { afterEach, beforeEach, test } from 'vitest'
import { openFileStore, openPlace } from '../src/index.ts'

const BYTES = Uint8Array.of(1)
const FILES: Calls = {
  write: ['file', BYTES, ABORTABLE],
  read: ['file', ABORTABLE],
  remove: ['other', ABORTABLE],
}

let root: string
beforeEach(async () => void (root = await mkdtemp(join(tmpdir(), 'misuse-'))))
afterEach(() => rm(root, { recursive: true }))

test('a witness', async () => {
  const calls = { ...FILES, create: ['created', BYTES, ABORTABLE] }
  await checkMisuse({ target: openPlace(root), calls, isPartial: true })
})

test('a file store', async () => {
  const readPart = ['file', { offset: 0, length: 1 }, ABORTABLE]
  const calls = { ...FILES, readPart, list: ['folder', ABORTABLE] }
  await checkMisuse({ target: openFileStore(root), calls, isPartial: true })
})
