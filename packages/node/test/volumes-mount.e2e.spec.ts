import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, readFile, statfs, writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { must, mycelium, Place } from './commands-kit.ts'
import { Machine, PATIENCE, qemuIo, TEST_MS_MAX } from './volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

const mayMount =
  existsSync('/dev/fuse') && spawnSync('unshare', ['--mount', 'losetup', '--find']).status === 0
const why = mayMount ? '' : ' (not tried: needs the right to mount, FUSE and loop devices)'
const run = promisify(execFile)
const place = new Place()
const ann = new Machine(place, 'ann')
const folder = place.path('my files')
beforeAll(() => ann.found())
afterAll(() => place[Symbol.asyncDispose]())

/** Mounts a volume by running the real program, which leaves a background process. */
async function mount(name: string, as: string): Promise<{ at: string; fileSystem?: string }> {
  onTestFinished(async () => void (await ann.type(`unmount ${name} --force`)))
  const { stdout } = await run(process.execPath, [
    BUNDLE,
    'volume',
    'mount',
    name,
    as,
    '-o',
    'json',
    ...ann.at,
  ])
  return JSON.parse(stdout) as { at: string }
}

it('a mount survives a daemon restart: writes wait for the new daemon', async () => {
  await ann.type('create raw --size 16M')
  const { at } = await mount('raw', '--socket')
  await expect(mount('raw', '--socket')).rejects.toThrow('is mounted here')
  await ann.stop()
  const writing = qemuIo(at, 'write -P 7 15M 512')
  expect((await ann.type('unmount raw')).stderr).toContain('--force')
  await Promise.all([ann.start(), writing])
  expect((await ann.type('unmount raw')).stdout).toBe('volume raw is unmounted\n')
  await ann.use('raw', 'read -P 7 15M 512')
})

it("another user's unmount of root's mount fails, and suggests sudo", async ({ skip }) => {
  skip(process.geteuid?.() !== 0, 'needs root')
  await mount('raw', '--socket')
  const asUser = ['--map-user=1000', process.execPath, BUNDLE]
  const env = { ...process.env, XDG_RUNTIME_DIR: place.path('run') }
  const unmounting = run('unshare', [...asUser, 'volume', 'unmount', 'raw', ...ann.at], { env })
  await expect(unmounting).rejects.toThrow('unmount it with sudo')
})

it.skipIf(!mayMount)(`a volume with data at any offset is not formatted${why}`, async () => {
  await expect(mount('raw', folder)).rejects.toThrow('has data, but no file system')
  await qemuIo((await mount('raw', '--device')).at, 'read -P 0 0 15M', 'read -P 7 15M 512')
})

it.skipIf(!mayMount)(`refuses a mount point that cannot be created${why}`, async () => {
  await ann.type('create spare --size 8M')
  // In /proc, creating a directory fails with "does not exist" even though its parent exists.
  for (const path of [`${place.put('file', '')}/below`, '/proc/not/here'])
    await expect(mount('spare', path)).rejects.toThrow(`directory ${path} cannot be created`)
  expect((await ann.type('show spare')).stdout).toMatch(/used on +no node/)
})

it.skipIf(!mayMount)(`a file system keeps its files and grows with its volume${why}`, async () => {
  await ann.type('create web --size 16M --encrypt')
  expect(await mount('web', folder)).toMatchObject({ fileSystem: 'made' })
  await writeFile(`${folder}/note`, 'what matters')
  await ann.type('resize web --size 64M')
  await ann.type('unmount web')
  expect(await mount('web', folder)).toMatchObject({ fileSystem: 'grown' })
  expect(await readFile(`${folder}/note`, 'utf8')).toBe('what matters')
  expect((await statfs(folder)).blocks * 4096).toBeGreaterThan(48 * 2 ** 20)
})

it.skipIf(!mayMount)(`writes wait on a full disk, and status reports it${why}`, async () => {
  await mkdir(ann.copiesFolder, { recursive: true })
  await run('mount', ['-t', 'tmpfs', '-o', 'size=9M,mode=700', 'none', ann.copiesFolder])
  onTestFinished(async () => void (await run('umount', ['--lazy', ann.copiesFolder])))
  await ann.type('create tight --size 8M')
  // Only the added size must be free, and a refused resize does not change the volume.
  expect((await ann.type('resize tight --size 20M')).stderr).toContain('would grow by 12 MiB')
  expect((await ann.type('resize tight --size 16M')).stdout).toContain('has 16 MiB')
  await run('mount', ['-o', 'remount,size=2M', ann.copiesFolder])
  const writing = ann.use('tight', 'write -P 9 0 4M', 'read -P 9 0 4M')
  await vi.waitFor(async () => {
    expect((await ann.type('show tight')).stdout).toContain('wait because a disk is full')
    const { exitCode, stdout } = await mycelium('status', ...ann.at)
    expect([exitCode, stdout]).toEqual([3, expect.stringContaining('tight: writes wait')])
  }, PATIENCE)
  await run('mount', ['-o', 'remount,size=16M', ann.copiesFolder])
  await writing
})

it.skipIf(!mayMount)(`a snapshot has the files that were just written${why}`, async () => {
  await ann.type('create fresh --size 16M')
  await mount('fresh', folder)
  await writeFile(`${folder}/note`, 'not flushed')
  await must('clone', 'fresh', 'twin', ...ann.at)
  await mount('twin', place.path('twin'))
  expect(await readFile(place.path('twin/note'), 'utf8')).toBe('not flushed')
})
