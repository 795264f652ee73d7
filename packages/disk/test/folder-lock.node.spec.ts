import assert from 'node:assert/strict'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, test } from 'vitest'
import { LOCK_PURPOSE_BYTES_MAX, lockFolder } from '../src/folder-lock.ts'
import { makeFolder, modeOf, noNetwork, programOf, runUntilKilled } from './disk-kit.ts'

const PURPOSE = 'mycelium-disk-test'
let parent: ReturnType<typeof makeFolder>
let folder: string
let file: string
beforeEach(() => {
  parent = makeFolder()
  folder = join(parent.path, 'folder')
  mkdirSync(folder)
  file = join(folder, 'lock')
})
afterEach(() => parent.remove())

/** Returns true if the directory can be locked, and releases the lock again. */
async function isFree(path = folder): Promise<boolean> {
  const release = await lockFolder(path, PURPOSE)
  await release?.()
  return release !== undefined
}

/** Runs `body` while only the lock file shows that another process holds the directory. */
async function holdByFile(body: (mark: string) => Promise<void>): Promise<void> {
  const holder = programOf('hold-lock.ts', folder, 'mycelium-disk-other', 'nested')
  const onLine = (): Promise<void> => body(readFileSync(file, 'utf8'))
  assert.deepEqual(await runUntilKilled(holder, { lines: 1, onLine }), ['locked'])
}

describe('a directory lock', () => {
  test('is exclusive until released, and releasing is idempotent', async () => {
    const release = await lockFolder(folder, PURPOSE)
    assert.equal(await isFree(), false)
    assert.equal(modeOf(file), '600')
    assert.ok(release !== undefined)
    await Promise.all([release(), release()])
    assert.deepEqual(readdirSync(folder), [])
    const again = await lockFolder(folder, PURPOSE)
    await release()
    assert.ok(existsSync(file), 'a late release takes the lock of nobody else')
    await again?.()
  })

  test('follows a renamed directory, not its old path', async () => {
    const release = await lockFolder(folder, PURPOSE)
    const moved = join(parent.path, 'moved')
    renameSync(folder, moved)
    mkdirSync(folder)
    assert.equal(await isFree(moved), false)
    assert.equal(await isFree(folder), true)
    await release?.()
  })

  test('is granted to exactly one of many concurrent callers', async () => {
    const asked = Array.from({ length: 20 }, () => lockFolder(folder, PURPOSE))
    const got = (await Promise.all(asked)).filter((release) => release !== undefined)
    assert.equal(got.length, 1)
    await got[0]?.()
  })

  test('is released by a kill -9 of its holder, and not before', async () => {
    const holder = programOf('hold-lock.ts', folder, PURPOSE)
    const onLine = async (): Promise<void> => assert.equal(await isFree(), false)
    for (let round = 0; round < 2; round++) {
      assert.deepEqual(await runUntilKilled(holder, { lines: 1, onLine }), ['locked'])
      assert.ok(existsSync(file), 'the file of the dead is there')
    }
    assert.equal(await isFree(), true)
  })

  test('is released when its holder becomes a zombie process', async () => {
    const [node, ...args] = programOf('hold-lock.ts', folder, PURPOSE)
    // The shell replaces itself with a program that never reaps its child.
    const parent = spawn('sh', ['-c', '"$@" & exec sleep 60', 'sh', node, ...args])
    try {
      await once(parent.stdout, 'data')
      const [pid = ''] = readFileSync(file, 'utf8').split(' ')
      assert.equal(await isFree(), false)
      process.kill(Number(pid), 'SIGKILL')
      while (!(await isFree())) assert.ok(existsSync(`/proc/${pid}`))
      assert.match(readFileSync(`/proc/${pid}/stat`, 'latin1'), /\) Z /)
    } finally {
      parent.kill('SIGKILL')
    }
  })

  test('does not keep an otherwise idle process alive', () => {
    const lock = new URL('../src/folder-lock.ts', import.meta.url).href
    const source = `import { lockFolder } from '${lock}'; await lockFolder('${folder}', 'x')`
    const args = ['--conditions=@mycelium/source', '--input-type=module', '--eval', source]
    assert.equal(spawnSync(process.execPath, args, { timeout: 20_000 }).status, 0)
    assert.ok(existsSync(file))
  })

  test.skipIf(noNetwork !== '')(`holds across network namespaces${noNetwork}`, async () => {
    const release = await lockFolder(folder, PURPOSE)
    const args = ['--net', ...programOf('hold-lock.ts', folder, PURPOSE)]
    const { stdout } = spawnSync('unshare', args, { encoding: 'utf8', timeout: 20_000 })
    assert.equal(stdout, 'refused\n')
    await release?.()
  })
})

describe('the lock file', () => {
  test('locks the directory while its process is alive', async () => {
    await holdByFile(async (mark) => {
      assert.equal(await isFree(), false)
      assert.equal(readFileSync(file, 'utf8'), mark)
    })
    assert.equal(await isFree(), true)
  })

  test('is ignored if it is from a dead process or another boot, or malformed', async () => {
    await holdByFile(async (mark) => {
      const [pid = '', start = '', boot = ''] = mark.split(' ')
      for (const text of [
        `${pid} ${Number(start) - 1} ${boot}`,
        `${pid} ${start} 00000000-0000-0000-0000-000000000000`,
        `../${pid} ${start} ${boot}`,
        pid,
        '',
      ]) {
        writeFileSync(file, text)
        assert.equal(await isFree(), true, text)
      }
    })
  })

  test('overwrites a partial file left by a crash', async () => {
    writeFileSync(`${file}.new`, 'half')
    const release = await lockFolder(folder, PURPOSE)
    assert.match(readFileSync(file, 'utf8'), new RegExp(`^${process.pid} \\d+ [\\da-f-]{36}$`))
    await release?.()
    assert.deepEqual(readdirSync(folder), [])
  })

  test('releases the socket if it cannot be written', async () => {
    mkdirSync(file)
    await assert.rejects(lockFolder(folder, PURPOSE), { code: 'EISDIR' })
    renameSync(file, join(folder, 'away'))
    assert.equal(await isFree(), true)
  })
})

describe('the purpose', () => {
  test('has a length limit, at which two directories still get separate locks', async () => {
    const longest = 'é'.repeat(LOCK_PURPOSE_BYTES_MAX / 2)
    const other = join(parent.path, 'other')
    mkdirSync(other)
    const releases = [await lockFolder(folder, longest), await lockFolder(other, longest)]
    assert.equal(releases.includes(undefined), false)
    assert.equal(await lockFolder(folder, longest), undefined)
    for (const release of releases) await release?.()
    for (const purpose of ['', `${longest}x`]) {
      await assert.rejects(lockFolder(folder, purpose), {
        name: 'RangeError',
        message: /^purpose must have 1\.\.64 bytes, got (?:0|65)$/,
      })
    }
  })

  test('fits in a socket name even with the largest device and inode numbers', async () => {
    const number = `${2n ** 64n - 1n}`
    const name = `\0${'x'.repeat(LOCK_PURPOSE_BYTES_MAX)}/${number}/${number}`
    await using server = createServer()
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen(name, resolve)
    })
    assert.equal(server.address(), name)
  })
})

test('locking a missing directory fails with ENOENT', async () => {
  await assert.rejects(lockFolder(join(folder, 'none'), PURPOSE), { code: 'ENOENT' })
})
