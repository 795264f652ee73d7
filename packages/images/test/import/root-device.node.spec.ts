/** Tests how an import finds the root file system of a disk image. */
import { execFileSync } from 'node:child_process'
import { mkdir, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { describe, expect, test } from 'vitest'
import { systemSearchPath } from '../../src/import/workspace.ts'
import { type DiskSource, openImageStore } from '../../src/index.ts'
import { sha256, tar } from '../archive-kit.ts'
import { newFolder } from '../container-kit.ts'
import { lacking } from '../lacking.ts'

const MIB = 2 ** 20

function run(command: string, args: readonly string[], input?: string): void {
  execFileSync(command, args, { env: { PATH: systemSearchPath() }, stdio: 'pipe', input })
}

/** Builds an ext4 file system of 1 MiB. */
async function ext4(content: 'system' | 'data'): Promise<Buffer> {
  const [tree, path] = [await newFolder(), join(await newFolder(), 'disk')]
  if (content === 'system') {
    await mkdir(join(tree, 'usr/sbin'), { recursive: true })
    await symlink('/usr/sbin', join(tree, 'sbin'))
    await writeFile(join(tree, 'usr/sbin/init'), '')
  }
  run('mkfs.ext4', ['-q', '-d', tree, path, '1M'])
  return await readFile(path)
}

/**
 * Builds a disk with XFS at 1 MiB, data at 3 MiB and a system at 5 MiB.
 * @param table - the partition table, as input for sfdisk
 */
async function partitioned(table: readonly string[]): Promise<Buffer> {
  const path = join(await newFolder(), 'disk')
  await writeFile(path, Buffer.alloc(8 * MIB))
  run('sfdisk', ['--no-reread', '--no-tell-kernel', path], `${table.join('\n')}\n`)
  const disk = await readFile(path)
  disk.write('XFSB', MIB)
  disk.set(await ext4('data'), 3 * MIB)
  disk.set(await ext4('system'), 5 * MIB)
  return disk
}

/** Imports a disk, and returns its path in the store. */
async function imported(content: Buffer, more: Partial<DiskSource> = {}): Promise<string> {
  const home = await newFolder()
  const diskPath = join(home, 'disk')
  await writeFile(diskPath, content)
  await using store = await openImageStore({ folder: join(home, 'store') })
  await store.importImage('a', { format: 'raw', diskPath, ...more })
  return (await store.openImage('a')).diskPath ?? ''
}

const MBR = ['label: dos', '1M,1M', '2M,5M,5', '3M,1M', '5M,1M']
const GPT = ['label: gpt', '1M,1M', 'disk5: start=3M, size=1M', 'disk6: start=5M, size=1M']
const PARTITIONS =
  'its partitions are /dev/vda1 (1 MiB, XFS), /dev/vda5 (1 MiB, ext4 without /sbin/init), ' +
  '/dev/vda6 (1 MiB, ext4)'

const noTools = lacking('mkfs.ext4', 'sfdisk', 'qemu-img')
describe.skipIf(noTools !== '')(`a disk${noTools}`, () => {
  test.each([MBR, GPT])('with %s gets a hint naming its root partition', async (...table) => {
    const disk = await partitioned(table)
    const hint = { rootDevice: '/dev/vda6' }
    for (const rootDevice of ['/dev/vda', '/dev/vda1', '/dev/vda5']) {
      const reason = `it has no system on ${rootDevice}; ${PARTITIONS}`
      await expect(imported(disk, { rootDevice })).rejects.toMatchObject({ reason, hint })
    }
    await expect(imported(disk, { rootDevice: '/dev/vda9' })).rejects.toThrow('has no /dev/vda9;')
    await expect(imported(disk.subarray(0, 5.5 * MIB), hint)).rejects.toThrow('ext4, cut off')
    await imported(disk, hint)
  })

  test('with a looping or out-of-range partition table fails without hanging', async () => {
    const circle = await partitioned(MBR)
    circle.writeUInt32LE(0, 2 * MIB + 470)
    await expect(imported(circle)).rejects.toThrow(/vda5 \([^)]+\); a system boots from/)
    const far = (await partitioned(GPT)).fill(0xff, 512 + 72, 512 + 84)
    await expect(imported(far)).rejects.toThrow('no partitions, and holds no known file system')
  })

  test('that is unpartitioned, archived or in another format fails with a hint', async () => {
    const content = await ext4('system')
    await expect(imported(content, { rootDevice: '/dev/vda1' })).rejects.toMatchObject({
      hint: { rootDevice: '/dev/vda' },
    })
    await expect(imported(content, { format: 'qcow2' })).rejects.toMatchObject({
      hint: { format: 'raw' },
    })
    await expect(imported(gzipSync(tar([{ path: 'disk.raw', content }])))).rejects.toThrow(
      'tar -xf',
    )
    await expect(imported(gzipSync('KDMV'))).rejects.toThrow(/vmdk: .* --boot auto/)
  })

  test('is decompressed, and stored as a sparse file', async () => {
    const disk = Buffer.concat([await ext4('system')], 16 * MIB)
    const packed = gzipSync(disk)
    const path = await imported(packed, { sha256: sha256(packed) })
    expect((await stat(path)).blocks * 512).toBeLessThan(2 * MIB)
    const qcow2 = join(await newFolder(), 'disk')
    run('qemu-img', ['convert', '-f', 'raw', '-O', 'qcow2', path, qcow2])
    const again = await imported(zstdCompressSync(await readFile(qcow2)), { format: 'qcow2' })
    expect(sha256(await readFile(again))).toBe(sha256(disk))
    // With a kernel given, the disk is stored unchanged. Nodes exchange their images this way.
    const kernel = { kernelPath: qcow2, initrdPath: qcow2, kernelArguments: '' }
    expect(await readFile(await imported(packed, { kernel }))).toEqual(packed)
  })
})
