import { execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { describe, expect, it, onTestFinished } from 'vitest'
import { bytesAsVolume, openExt4, openFileAsVolume, type Progress } from '../../src/index.ts'
import { MEBIBYTE, noise } from '../backup-kit.ts'
import { newFolder } from '../folders.ts'
import { newRepository } from '../test-repository.ts'
import {
  debugfs,
  describeTree,
  extracted,
  fill,
  newImage,
  noTools,
  openImage,
  run,
} from './images.ts'

describe.skipIf(noTools)(`an image of e2fsprogs${noTools}`, { timeout: 120_000 }, () => {
  it.each([
    ['the features of a guest', []],
    ['meta_bg and many groups', ['-O', 'meta_bg,^resize_inode', '-g', '256', '-N', '2048']],
    [
      'no checksums, 32 bits and small inodes',
      ['-O', '^metadata_csum,^metadata_csum_seed,^64bit', '-I', '128'],
    ],
    ['the seed in its UUID', ['-O', '^metadata_csum_seed']],
  ])('is copied exactly, with %s', async (_, args) => {
    const source = fill(newFolder(), 1_100)
    const image = newImage([...args, '-d', source], 128 * MEBIBYTE)
    run('e2fsck', '-fyD', image) // This gives large directories their index.
    if (args.length === 0) run('tune2fs', '-Q', 'prjquota', image)
    const copy = await extracted(await openImage(image))
    expect(describeTree(copy)).toEqual(describeTree(source))
    expect(fs.statSync(join(copy, 'sparse')).blocks).toBeLessThan(1_024)
  })

  it('is listed and read from a backup', async () => {
    const { repository } = await newRepository()
    await using volume = await openFileAsVolume(newImage(['-d', fill(newFolder(), 40)]))
    const backup = await repository.open((await repository.save('web', volume)).id)
    const tree = await openExt4(backup.asVolume())
    expect(await tree.list('a/')).toEqual([
      { name: 'b', kind: 'directory', sizeBytes: 4_096, time: 1e12 },
    ])
    expect(await tree.list('/a/b/photo')).toMatchObject([{ name: 'photo', sizeBytes: 70_001 }])
    expect((await tree.list('/')).map(({ name }) => name)).toEqual(
      expect.arrayContaining(['caf\\xe9', 'größe', 'two\\x0alines']),
    )
    expect(fs.readFileSync(await extracted(tree, '/caf\\xe9'), 'utf8')).toBe('Latin-1')
    expect(fs.readlinkSync(await extracted(tree, '/short'))).toBe('../outside')
    for (const [path, why] of [
      ['/a/b/foto', '/a/b has empty, photo'],
      ['/many/x', 'and 10 more'],
      ['/short/x', '/short is a link to ../outside'],
      ['/größe/x', '/größe is no directory'],
    ] as const) {
      await expect(tree.list(path)).rejects.toMatchObject({
        code: 'ERR_BACKUP_NO_PATH',
        message: expect.stringContaining(why),
      })
    }
  })

  it('overwrites nothing, and leaves nothing after an abort', async () => {
    const tree = await openImage(newImage(['-d', fill(newFolder(), 0)]))
    const folder = newFolder()
    const [exists, path] = [{ code: 'ERR_BACKUP_EXISTS' }, join(folder, 'taken')]
    for (const source of ['/a', '/hard']) {
      const onProgress = (): void =>
        void (fs.readdirSync(folder).includes('taken') || fs.symlinkSync('nowhere', path))
      await expect(tree.extract(source, path, { onProgress })).rejects.toMatchObject(exists)
      await expect(tree.extract(source, path)).rejects.toMatchObject(exists)
      fs.unlinkSync(path)
    }
    const stop = new AbortController()
    const onProgress = ({ doneBytes }: Progress): void => void (doneBytes > 0 && stop.abort())
    await expect(tree.extract('/', path, { signal: stop.signal, onProgress })).rejects.toThrow(
      'aborted',
    )
    expect(fs.readdirSync(folder)).toEqual([])
  })

  it('drops setuid and devices, and reads unwritten extents as zeroes', async () => {
    const image = newImage(['-d', fill(newFolder(), 0)])
    debugfs(
      image,
      'mknod pipe p',
      'sif hard mode 0106755',
      'sif hard uid 70000',
      'sif hard mtime 21000101000000',
    )
    // The freed blocks of the sparse file still hold its noise.
    debugfs(image, 'punch sparse 0', 'fallocate sparse 0 400')
    const copy = join(newFolder(), 'copy')
    expect(await (await openImage(image)).extract('/', copy)).toMatchObject({
      fileCount: 10,
      skipped: ['/pipe'],
    })
    expect(fs.statSync(join(copy, 'hard'))).toMatchObject({
      mode: 0o100755,
      uid: process.geteuid?.() || 70_000,
      mtimeMs: Date.UTC(2100, 0),
    })
    expect(fs.readFileSync(join(copy, 'sparse')).some(Boolean)).toBe(false)
  })

  it('skips what is too deep for a local path', async () => {
    const image = newImage()
    const name = 'd'.repeat(250)
    debugfs(image, ...Array.from({ length: 18 }, () => `mkdir ${name}\ncd ${name}`))
    const { skipped } = await (await openImage(image)).extract('/', join(newFolder(), 'c'))
    expect(skipped).toHaveLength(1)
  })

  it.each([
    ['inline_data', ['-O', 'inline_data']],
    ['encrypt', ['-O', 'encrypt']],
    ['blocks of 1024 bytes', ['-b', '1024']],
  ])('is refused if it has %s', async (name, args) => {
    await expect(openImage(newImage(args))).rejects.toMatchObject({
      reason: 'unsupported',
      message: expect.stringContaining(name),
    })
  })

  it.each(['jo', 'jo -c -v 3'])(
    'has only committed, unrevoked blocks replayed (%s)',
    async (begin) => {
      const source = newFolder()
      fs.writeFileSync(join(source, 'file'), Buffer.alloc(3 * 4_096, 'old'))
      const image = newImage([
        '-d',
        source,
        ...(begin === 'jo' ? ['-O', '^metadata_csum,^metadata_csum_seed'] : []),
      ])
      const [a, b, c] = /(\d+) (\d+) (\d+)/.exec(debugfs(image, 'blocks file'))!.slice(1)
      const [logged, path] = [noise(1, 2 * 4_096), join(source, 'logged')]
      logged.writeUInt32BE(0xc03b3998) // The journal must escape its own magic number.
      fs.writeFileSync(path, logged)
      debugfs(image, begin, `jw -b ${a},${b} ${path}`, `jw -r ${b}`, `jw -b ${c} -c ${path}`, 'jc')
      const wanted = Buffer.alloc(3 * 4_096, 'old').fill(logged, 0, 4_096)
      expect(fs.readFileSync(await extracted(await openImage(image), '/file')).equals(wanted)).toBe(
        true,
      )
    },
  )
})

it('refuses a disk without ext4', async () => {
  for (const size of [0, 8_192])
    await expect(openExt4(bytesAsVolume(noise(1, size)))).rejects.toThrow(
      'does not begin with ext4',
    )
})

const canMount = process.geteuid?.() === 0 && spawnSync('/usr/sbin/losetup', ['-f']).status === 0
const noMount = noTools || (canMount ? '' : ' (skipped without root and a loop device)')

it.skipIf(noMount)(
  `reads a disk that has grown, and was copied while mounted${noMount}`,
  { timeout: 120_000 },
  async () => {
    const image = newImage(
      ['-O', '^resize_inode', '-g', '512', '-N', '512', '-J', 'size=4'],
      128 * MEBIBYTE,
    )
    // Growing while mounted gives this layout: only the new groups have their descriptors in them.
    debugfs(image, 'feature meta_bg', 'ssv first_meta_bg 1')
    fs.truncateSync(image, 512 * MEBIBYTE)
    run('resize2fs', '-f', image)
    const [mounted, copy] = [newFolder(), join(newFolder(), 'copy.img')]
    execFileSync('mount', ['-o', 'loop,noatime,discard,noinit_itable', image, mounted])
    onTestFinished(() => void execFileSync('umount', [mounted]))
    // The rounds make the journal wrap around, and revoke the blocks of removed directories.
    for (let round = 0; round < 8; round++) {
      fill(join(mounted, `${round}`), 300)
      execFileSync('sync', ['--file-system', mounted])
      fs.rmSync(join(mounted, `${round - 2}`), { recursive: true, force: true })
      fs.writeFileSync(join(mounted, 'last'), noise(round, 5 * MEBIBYTE), { flush: true })
      for (let count = 0; count < 40; count++)
        fs.writeFileSync(join(mounted, `${round}/${count}`), 'new', { flush: true })
      if (!IS_LONG_FORM && round % 4 !== 3) continue
      execFileSync('cp', ['--sparse=always', image, copy])
      expect(run('dumpe2fs', '-h', copy)).toMatch(
        /needs_recovery meta_bg.*First meta block group: +1/s,
      )
      expect(describeTree(await extracted(await openImage(copy)))).toEqual(describeTree(mounted))
    }
    // Without the journal, the last file is not there.
    expect(run('debugfs', '-c', '-R', 'cat /7/39', copy)).toBe('')
  },
)
