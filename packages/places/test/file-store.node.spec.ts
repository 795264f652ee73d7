/** Tests a file store in a directory. servers.node.spec.ts has the other backends. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { openFileStore } from '../src/index.ts'
import { checkFileStore } from './check-file-store.ts'

it('stores files under their own names, and lists no unfinished ones', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'file-store-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await using store = openFileStore(folder)
  await checkFileStore(store)
  expect(await readFile(join(folder, 'a/b/4'), 'utf8')).toBe('a/b/4')
  await writeFile(join(folder, 'ab/1234@unfinished'), '')
  expect(await store.list('ab')).toEqual(['5'])
})

it('does not take a missing directory for an empty one', async () => {
  await using store = openFileStore(join(tmpdir(), 'missing/file-store'))
  await expect(store.list('a')).rejects.toThrow('there is no such directory')
})
