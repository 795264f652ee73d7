import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, test } from 'vitest'
import { makePrivate } from '../src/make-private.ts'
import { makeFolder, modeOf } from './disk-kit.ts'

let folder: ReturnType<typeof makeFolder>
beforeEach(() => void (folder = makeFolder()))
afterEach(() => folder.remove())

/** Creates a file, or a directory if the name ends with a slash. */
function create(name: string, mode: number): string {
  const path = join(folder.path, name)
  if (name.endsWith('/')) mkdirSync(path)
  else writeFileSync(path, '')
  chmodSync(path, mode)
  return path
}

test('a tree loses the permissions of group and others, and keeps those of its owner', async () => {
  const paths = [create('a/', 0o2775), create('a/b/', 0o700), create('a/b/file', 0o464)]
  await makePrivate(join(folder.path, 'a'))
  assert.deepEqual(paths.map(modeOf), ['700', '700', '400'])
})

test('the target of a symlink, a sticky directory and a missing path are left alone', async () => {
  const paths = [create('target', 0o664), create('a/', 0o770), create('a/shared/', 0o1777)]
  symlinkSync('../target', join(folder.path, 'a/link'))
  await makePrivate(join(folder.path, 'a'))
  await makePrivate(join(folder.path, 'none'))
  assert.deepEqual(paths.map(modeOf), ['664', '700', '777'])
})

const isRoot = process.geteuid?.() === 0

test.skipIf(!isRoot)(
  `another user's file is left alone${isRoot ? '' : ' (needs root)'}`,
  async () => {
    const path = create('file', 0o664)
    chownSync(path, 12345, 12345)
    await makePrivate(folder.path)
    assert.equal(modeOf(path), '664')
  },
)
