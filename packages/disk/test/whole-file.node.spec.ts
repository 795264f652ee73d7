import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import {
  mkdirSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { afterEach, beforeEach, describe, test, vi } from 'vitest'
import { readAll, writeAll } from '../src/read-write.ts'
import {
  createWholeFile,
  removeFile,
  removeUnfinished,
  replaceFile,
  syncFolder,
} from '../src/whole-file.ts'
import {
  makeFolder,
  modeOf,
  noSmallDisk,
  programOf,
  runUntilKilled,
  writesThrough,
} from './disk-kit.ts'

let folder: string
let path: string
const undo: (() => unknown)[] = []
beforeEach(() => {
  const made = makeFolder()
  undo.push(() => made.remove())
  folder = realpathSync(made.path)
  path = join(folder, 'file')
})
afterEach(async () => {
  for (const each of undo.splice(0).reverse()) await each()
})

/** Overrides a method of all file handles. The original runs if `method` returns `undefined`. */
async function replaceMethod(
  name: 'sync' | 'write' | 'read',
  method: (file: FileHandle, ...args: unknown[]) => Promise<unknown> | undefined,
): Promise<void> {
  const any = await open(folder, 'r')
  const handles = Object.getPrototypeOf(any) as FileHandle
  await any.close()
  const original = handles[name] as (...args: unknown[]) => Promise<unknown>
  const spy = vi.spyOn(handles, name as 'sync')
  spy.mockImplementation(async function (this: FileHandle, ...args: unknown[]) {
    const answer = method(this, ...args) ?? original.apply(this, args)
    return (await answer) as undefined
  })
  undo.push(() => spy.mockRestore())
}

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

describe('a file', () => {
  test('is created or replaced with mode 0600, leaving no temporary file', async () => {
    const before = process.umask(0)
    undo.push(() => process.umask(before))
    await replaceFile(path, bytesOf('a longer one'))
    writeFileSync(`${path}.new`, 'left by a crash')
    await replaceFile(path, bytesOf('new'))
    assert.equal(readFileSync(path, 'utf8'), 'new')
    assert.equal(modeOf(path), '600')
    assert.deepEqual(readdirSync(folder), ['file'])
  })

  test('replaces symlinks without changing their targets', async () => {
    const target = join(folder, 'target')
    writeFileSync(target, 'mine')
    symlinkSync(target, path)
    symlinkSync(target, `${path}.new`)
    await replaceFile(path, bytesOf('new'))
    assert.equal(readFileSync(target, 'utf8'), 'mine')
    assert.equal(readFileSync(path, 'utf8'), 'new')
  })

  test('stays open for more writes, each durable on request', async () => {
    for (const isWriteThrough of [false, true]) {
      const file = await createWholeFile(path, (one) => writeAll(one, bytesOf('new'), 0), {
        isWriteThrough,
      })
      undo.push(() => file.close())
      assert.equal(writesThrough(file), isWriteThrough)
      await writeAll(file, bytesOf('er'), 3)
      const bytes = Buffer.alloc(8)
      assert.equal(await readAll(file, bytes, 0), 5)
      assert.equal(readFileSync(path, 'utf8'), 'newer')
    }
  })

  test('is flushed before the rename, and its directory after it', async () => {
    const done: string[] = []
    await replaceMethod('sync', (file) => {
      const what = relative(folder, readlinkSync(`/proc/self/fd/${file.fd}`))
      done.push(`${what || 'folder'} of [${readdirSync(folder).join()}]`)
      return undefined
    })
    await replaceFile(path, bytesOf('new'))
    await removeFile(path)
    const expected = ['file.new of [file.new]', 'folder of [file]', 'folder of []']
    assert.deepEqual(done, expected)
  })

  test('keeps its old content if writing fails, and the error propagates', async () => {
    await replaceFile(path, bytesOf('old'))
    const error = new Error('no content')
    const failing = createWholeFile(path, async (file) => {
      await writeAll(file, bytesOf('half'), 0)
      throw error
    })
    await assert.rejects(failing, error)
    assert.equal(readFileSync(path, 'utf8'), 'old')
    assert.deepEqual(readdirSync(folder), ['file'])
  })

  test('fails with ERR_DISK_FOLDER_SYNC only if its directory cannot be flushed', async () => {
    const failure = new Error('EIO')
    let isFolder = true
    await replaceMethod('sync', async (file) => {
      if ((await file.stat()).isDirectory() === isFolder) throw failure
    })
    const inDoubt = { code: 'ERR_DISK_FOLDER_SYNC', folder, cause: failure }
    await assert.rejects(replaceFile(path, bytesOf('new')), inDoubt)
    await assert.rejects(removeFile(path), inDoubt)
    isFolder = false
    await assert.rejects(replaceFile(path, bytesOf('new')), failure)
    assert.deepEqual(readdirSync(folder), [])
  })

  test('is removed without error even if it does not exist', async () => {
    await replaceFile(path, bytesOf('old'))
    await removeFile(path)
    await removeFile(path)
    assert.deepEqual(readdirSync(folder), [])
  })

  test('left unfinished is cleaned up by name, and other files are kept', async () => {
    for (const name of ['a', 'a.new', 'b.new', 'c.new']) writeFileSync(join(folder, name), '')
    await removeUnfinished(folder, ['a', 'b', 'none'])
    assert.deepEqual(readdirSync(folder), ['a', 'c.new'])
  })
})

test('flushing a missing directory fails', async () => {
  const none = join(folder, 'none')
  await assert.rejects(syncFolder(none), { code: 'ERR_DISK_FOLDER_SYNC', folder: none })
})

describe('short reads and writes', () => {
  test('are continued until complete', async () => {
    const bytes = Uint8Array.from({ length: 100 }, (_, index) => index)
    const file = await open(path, 'w+')
    undo.push(() => file.close())
    for (const name of ['write', 'read'] as const) {
      await replaceMethod(name, (one, ...args) => {
        const [buffer, offset, length, position] = args as [Uint8Array, number, number, number]
        const piece = buffer.subarray(offset, offset + Math.min(length, 7))
        if (length <= 7) return undefined
        return name === 'write' ? one.write(piece, 0, 7, position) : one.read(piece, 0, 7, position)
      })
    }
    await writeAll(file, bytes, 3)
    const found = new Uint8Array(200)
    assert.equal(await readAll(file, found, 3), 100)
    assert.deepEqual(found.subarray(0, 100), bytes)
  })

  test('fail instead of looping if no bytes are written', async () => {
    await replaceMethod('write', () => Promise.resolve({ bytesWritten: 0 }))
    await assert.rejects(replaceFile(path, bytesOf('new')), { message: 'nothing was written' })
  })
})

test('kill -9 during writes leaves the file intact, with every acknowledged write', async () => {
  let next = 0
  mkdirSync(join(folder, 'inner'))
  path = join(folder, 'inner', 'file')
  for (let round = 0; round < 6; round++) {
    const program = programOf('replace-file.ts', path, `${next}`)
    const lines = await runUntilKilled(program, { lines: 5 + round * 9 })
    const text = readFileSync(path, 'utf8')
    const number = Number(text.split(':')[0])
    assert.equal(text, `${number}:`.padEnd(50_000, '.'))
    assert.ok(number >= Number(lines.at(-1)), `${number} of ${lines.at(-1)}`)
    next = number + 1
  }
})

test.skipIf(noSmallDisk !== '')(`a full disk leaves the old file${noSmallDisk}`, () => {
  const mount = `mount -t tmpfs -o mode=700,size=262144 none ${folder} && exec "$@"`
  const args = ['--mount', 'sh', '-c', mount, 'sh', ...programOf('full-disk.ts', folder)]
  const { stdout, stderr } = spawnSync('unshare', args, { encoding: 'utf8' })
  assert.equal(stderr, '')
  const lines = ['done', 'ENOSPC', 'old', 'file,filler', 'done', 'new']
  assert.deepEqual(stdout.trim().split('\n'), lines)
})
