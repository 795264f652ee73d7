import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { afterEach, beforeEach, describe, test, vi } from 'vitest'
import { openPrivateFile, openPrivateFolder, readPrivateFile } from '../src/private-file.ts'
import { makeFolder, modeOf, writesThrough } from './disk-kit.ts'

let folder: ReturnType<typeof makeFolder>
let path: string
beforeEach(() => {
  folder = makeFolder()
  path = join(folder.path, 'file')
})
afterEach(() => folder.remove())

const isRoot = process.geteuid?.() === 0
const why = isRoot ? '' : ' (not tried: needs root)'
const unsafe = (reason: RegExp): object => ({
  code: 'ERR_DISK_UNSAFE_PATH',
  name: 'UnsafePathError',
  path,
  reason,
})

describe('a private file', () => {
  beforeEach(() => writeFileSync(path, 'secret', { mode: 0o600 }))

  test('is opened for reading, writing or durable writing', async () => {
    for (const [access, canWrite] of [
      [undefined, false],
      ['read', false],
      ['write', true],
      ['write-through', true],
    ] as const) {
      await using file = await openPrivateFile(path, access && { access })
      assert.ok(file !== undefined)
      assert.equal((await file.readFile()).toString(), 'secret')
      assert.equal(writesThrough(file), access === 'write-through')
      if (canWrite) await file.write('S', 0)
      else await assert.rejects(file.write('x', 0), { code: 'EBADF' })
      if (canWrite) await file.write('s', 0)
    }
  })

  test('yields undefined if it does not exist', async () => {
    assert.equal(await openPrivateFile(join(folder.path, 'none')), undefined)
    assert.equal(await readPrivateFile(join(folder.path, 'none'), 10), undefined)
  })

  test('is read up to the size limit, and rejected if one byte larger', async () => {
    assert.equal((await readPrivateFile(path, 6))?.toString(), 'secret')
    await assert.rejects(readPrivateFile(path, 5), unsafe(/^6 bytes, more than 5$/))
  })

  test('is refused when others may read or write it', async () => {
    for (const mode of [0o640, 0o604, 0o620, 0o602, 0o601]) {
      chmodSync(path, mode)
      const said = mode.toString(8).padStart(4, '0')
      const reason = new RegExp(`^mode ${said} lets others in \\(chmod go= ${path}\\)$`)
      await assert.rejects(openPrivateFile(path), unsafe(reason))
    }
    chmodSync(path, 0o400)
    assert.equal((await readPrivateFile(path, 6))?.toString(), 'secret')
  })

  test('must not be a symlink, pipe or directory', async () => {
    const target = path
    path = join(folder.path, 'other')
    for (const [put, reason] of [
      [() => symlinkSync(target, path), /^it is a symbolic link$/],
      [
        () => assert.equal(spawnSync('mkfifo', ['-m', '600', path]).status, 0),
        /^it is not a file$/,
      ],
      [() => mkdirSync(path, { mode: 0o700 }), /^it is not a file$/],
    ] as const) {
      put()
      await assert.rejects(openPrivateFile(path), unsafe(reason))
      await assert.rejects(openPrivateFile(path, { access: 'write' }), unsafe(reason))
      spawnSync('rm', ['-r', path])
    }
  })

  test.skipIf(!isRoot)(`must be owned by this user${why}`, async () => {
    chownSync(path, 12345, 12345)
    await assert.rejects(openPrivateFile(path), unsafe(/^it belongs to user 12345, not to 0$/))
  })
})

describe('a private directory', () => {
  beforeEach(() => {
    path = join(folder.path, 'deep', 'folder')
  })

  test('is created with its missing parents, with mode 0700 regardless of umask', async () => {
    const before = process.umask(0)
    try {
      assert.equal(await openPrivateFolder(path), realpathSync(path))
    } finally {
      process.umask(before)
    }
    assert.equal(modeOf(path), '700')
    assert.equal(modeOf(join(folder.path, 'deep')), '700')
    assert.equal(await openPrivateFolder(path), realpathSync(path))
  })

  test('is durable: every directory with a new entry is flushed, for any path form', async () => {
    const flushed: number[] = []
    await using any = await open(folder.path, 'r')
    const handles = Object.getPrototypeOf(any) as FileHandle
    const spy = vi.spyOn(handles, 'sync').mockImplementation(async function (this: FileHandle) {
      flushed.push((await this.stat()).ino)
    })
    try {
      symlinkSync(folder.path, join(folder.path, 'link'))
      let expected = 0
      for (const [index, to] of [
        (name: string) => join(folder.path, name),
        (name: string) => `${join(folder.path, name)}/`,
        (name: string) => relative(process.cwd(), join(folder.path, name)),
        (name: string) => join(folder.path, 'link', name),
      ].entries()) {
        await openPrivateFolder(to(`${index}/a/b`))
        const parents = [`${index}/a`, `${index}`, '.']
        for (const parent of parents) {
          await using handle = await open(join(folder.path, parent), 'r')
          assert.equal(flushed[expected++], (await handle.stat()).ino, `${index} ${parent}`)
        }
      }
      assert.equal(flushed.length, expected)
    } finally {
      spy.mockRestore()
    }
  })

  test('is rejected if others have access or it is not a directory', async () => {
    mkdirSync(path, { recursive: true })
    for (const mode of [0o750, 0o701, 0o702]) {
      chmodSync(path, mode)
      await assert.rejects(openPrivateFolder(path), unsafe(/^mode 07\d\d lets others in/))
    }
    path = join(folder.path, 'file')
    writeFileSync(path, '')
    await assert.rejects(openPrivateFolder(path), unsafe(/^it is not a directory$/))
    path = join(path, 'inner')
    await assert.rejects(openPrivateFolder(path), unsafe(/^it is not a directory$/))
  })

  test('may be reached through a symlink, and its real path is returned', async () => {
    mkdirSync(path, { recursive: true, mode: 0o700 })
    const link = join(folder.path, 'link')
    symlinkSync(path, link)
    assert.equal(await openPrivateFolder(link), realpathSync(path))
  })

  test.skipIf(!isRoot)(`must be owned by this user${why}`, async () => {
    mkdirSync(path, { recursive: true, mode: 0o700 })
    chownSync(path, 12345, 12345)
    await assert.rejects(openPrivateFolder(path), unsafe(/^it belongs to user 12345, not to 0$/))
  })
})
