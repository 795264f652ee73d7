/**
 * Tests that each malformed or malicious image is refused in one line and leaves nothing behind.
 */
import { execFileSync } from 'node:child_process'
import { chmod, mkdir, mkdtemp, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { type ImageSource, type ImageStore, openImageStore } from '../../src/index.ts'
import {
  type ContainerInit,
  dockerArchive,
  type Entry,
  folder,
  hardLink,
  link,
  ociArchive,
  tar,
} from '../archive-kit.ts'
import { lacking } from '../lacking.ts'

const QUOTA_BYTES = 100 * 2 ** 20

let home: string
let store: ImageStore
beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'images-'))
  store = await openImageStore({ folder: join(home, 'store'), quotaBytes: QUOTA_BYTES })
})
afterAll(async () => {
  await store.stop()
  await rm(home, { recursive: true })
})
afterEach(async () => {
  expect(store.listImages()).toEqual([])
  expect(await readdir(join(home, 'store', 'files'))).toEqual([])
  expect(await readdir(join(home, 'store', 'work'))).toEqual([])
})

async function refuse(source: ImageSource, reason: RegExp): Promise<void> {
  await expect(store.importImage('hostile', source)).rejects.toMatchObject({
    code: 'ERR_IMAGES_REFUSED',
    message: expect.stringMatching(/^\/\S+ is refused: .+$/) as string,
    reason: expect.stringMatching(reason) as string,
  })
}

async function refuseArchive(content: Buffer, reason: RegExp): Promise<void> {
  const archivePath = join(home, 'image.tar')
  await writeFile(archivePath, content)
  await refuse({ format: 'container', archivePath }, reason)
}

const container = (more: Partial<ContainerInit> = {}): ContainerInit => {
  return { layers: [[{ path: 'run', content: 'x' }]], config: { Cmd: ['/run'] }, ...more }
}

test.each<[string, readonly Entry[], RegExp]>([
  ['a hard link to the outside', [hardLink('a', '../../etc/hostname')], /which is not a file/],
  [
    'the same behind a link',
    [link('a', '/..'), hardLink('b', 'a/etc/hostname')],
    /which is not a file/,
  ],
  [
    'holes without end',
    [{ path: 'x', flag: 'x', content: '34 GNU.sparse.realsize=9999999999\n' }, { path: 'a' }],
    /unpacks to more than/,
  ],
  [
    'a size that it has not',
    [{ path: 'a', size: 5_000 }],
    /not a tar archive, or is damaged|truncated/,
  ],
])('rejects a layer with %s', async (_name, layer, reason) => {
  await refuseArchive(ociArchive(container({ layers: [[folder('etc')], layer] })), reason)
})

test('rejects archives that are truncated or not an image', async () => {
  await refuseArchive(Buffer.from('#!/bin/sh\n'), /truncated/)
  await refuseArchive(Buffer.alloc(4_096, 'x'), /not a tar archive/)
  await refuseArchive(Buffer.alloc(0), /it is empty/)
  await refuseArchive(Buffer.from('PK\x03\x04'), /compressed with zip: unpack it/)
  await refuseArchive(Buffer.from('\ufeffblobs/', 'utf16le'), /PowerShell/)
  await refuseArchive(tar([{ path: 'a.vmdk' }]), /no container, but the disk "a.vmdk"/)
  await refuseArchive(gzipSync(Buffer.alloc(90 * 2 ** 20)), /more than 200 times its size/)
  await refuseArchive(tar([{ path: 'file' }]), /"manifest.json" is not in it/)
  await refuseArchive(ociArchive(container()).subarray(0, -1_024), /truncated/)
  const many = Array.from({ length: 4_097 }, (_unused, index) => ({ path: `${index}` }))
  await refuseArchive(tar(many), /more than 4096 entries/)
})

test('rejects blobs that do not match their digests', async () => {
  const each = [0, 1, 2].map((wanted) => (blobs: Map<string, Buffer>) => {
    const [digest = '', content = Buffer.alloc(0)] = [...blobs][wanted] ?? []
    const bad = Buffer.from(content)
    bad[bad.length - 5] = (bad.at(-5) ?? 0) ^ 1
    blobs.set(digest, bad)
  })
  for (const damage of each) {
    await refuseArchive(
      ociArchive(container({ damage })),
      /does not match its content|has the digest|is damaged/,
    )
  }
  const short = (blobs: Map<string, Buffer>): void => {
    for (const [digest, content] of blobs) blobs.set(digest, content.subarray(1))
  }
  await refuseArchive(ociArchive(container({ damage: short })), /has \d+ bytes, not \d+/)
  // The older format identifies layers by the digest of their uncompressed content.
  const docker = dockerArchive(container())
  docker[1_024] = 0x79
  await refuseArchive(docker, /a layer has the digest/)
})

const noExt4 = lacking('mkfs.ext4')
test.skipIf(noExt4 !== '')(`rejects line breaks in names for a disk${noExt4}`, async () => {
  const archivePath = join(home, 'image.tar')
  for (const entry of [{ path: 'a\nls' }, link('a', 'b\rls')]) {
    await writeFile(archivePath, ociArchive(container({ layers: [[entry]] })))
    await refuse({ format: 'container', archivePath, disk: { spareBytes: 1e6 } }, /line break/)
  }
})

test('rejects layers that are truncated or unpack beyond the limits', async () => {
  const zeros = (bytes: number): ContainerInit => {
    return container({ layers: [[{ path: 'zeros', content: Buffer.alloc(bytes) }]] })
  }
  await refuseArchive(ociArchive(zeros(90 * 2 ** 20)), /more than 200 times its size/)
  const cut = container({ pack: (layer) => gzipSync(layer).subarray(0, -9) })
  await refuseArchive(ociArchive(cut), /a layer is damaged: unexpected end of file/)
  const folder = join(home, 'small')
  await using small = await openImageStore({ folder, quotaBytes: 1_000_000 })
  const archivePath = join(home, 'image.tar')
  await writeFile(archivePath, ociArchive(zeros(1_000_000)))
  await expect(small.importImage('a', { format: 'container', archivePath })).rejects.toThrow(
    /unpacks to more than 1000000 bytes, which is all the free space/,
  )
})

const noQemuImg = lacking('qemu-img')
const testDisks = test.skipIf(noQemuImg !== '')
const qemuImg = (...args: readonly string[]): Buffer =>
  execFileSync('qemu-img', args, { cwd: home, stdio: 'pipe' })

testDisks(`qcow2 that rests on other files${noQemuImg}`, async () => {
  const diskPath = join(home, 'disk.qcow2')
  await writeFile(join(home, 'secret'), Buffer.alloc(65_536, 'x'))
  qemuImg('create', '-f', 'qcow2', '-b', 'secret', '-F', 'raw', 'disk.qcow2')
  await refuse({ format: 'qcow2', diskPath }, /has a backing file, "secret"/)
  await rm(diskPath)
  qemuImg('create', '-f', 'qcow2', '-o', 'data_file=secret,data_file_raw=on', 'disk.qcow2', '64K')
  await refuse({ format: 'qcow2', diskPath }, /its data is in another file/)
})

testDisks(`disks that are not what they should be${noQemuImg}`, async () => {
  const diskPath = join(home, 'disk')
  qemuImg('create', '-f', 'qcow2', 'disk', '1M')
  await refuse({ format: 'raw', diskPath }, /not a raw disk: its format is qcow2/)
  await writeFile(join(home, 'full'), Buffer.alloc(2 ** 20, 'x'))
  qemuImg('convert', '-O', 'qcow2', 'full', 'disk')
  const { size } = await stat(diskPath)
  const sha256 = 'a'.repeat(64)
  await refuse({ format: 'qcow2', diskPath, sha256 }, /its SHA-256 is [0-9a-f]{64}/)
  await truncate(diskPath, size / 2)
  await refuse({ format: 'qcow2', diskPath }, /truncated or damaged: download/)
  await writeFile(diskPath, 'text')
  await refuse({ format: 'qcow2', diskPath }, /not a qcow2 image/)
  await refuse({ format: 'raw', diskPath: '/dev/null' }, /it is not a file/)
})

testDisks(`more than the store may take, however little it takes now${noQemuImg}`, async () => {
  const diskPath = join(home, 'large')
  await writeFile(join(home, 'full'), Buffer.alloc(2 ** 21, 'x'))
  qemuImg('convert', '-c', '-O', 'qcow2', 'full', 'large')
  await using small = await openImageStore({ folder: join(home, 'tiny'), quotaBytes: 2 ** 20 })
  await expect(small.importImage('a', { format: 'qcow2', diskPath })).rejects.toMatchObject({
    code: 'ERR_IMAGES_FULL',
    freeBytes: 2 ** 20,
  })
  await truncate(diskPath, 2 ** 40 + 1)
  await refuse({ format: 'raw', diskPath }, /larger than 1024 GiB/)
  qemuImg('create', '-f', 'qcow2', 'large', '1025G')
  await refuse({ format: 'qcow2', diskPath }, /larger than 1024 GiB/)
})

testDisks(`what reads a disk is nobody, and may not take much${noQemuImg}`, async () => {
  const tools = join(home, 'tools')
  await mkdir(tools)
  await chmod(home, 0o755) // the user `nobody` needs access
  const report = 'echo "$(id -u) $(ulimit -v) $(ulimit -t) $(ulimit -f)" >&2; exit 1'
  await writeFile(join(tools, 'qemu-img'), `#!/bin/sh\n${report}\n`, { mode: 0o755 })
  const diskPath = join(home, 'limited')
  qemuImg('create', '-f', 'qcow2', 'limited', '1M')
  const guest = { searchPath: `${tools}:${process.env['PATH']}` }
  await using limited = await openImageStore({ folder: join(home, 'limited-store'), guest })
  const uid = process.getuid?.() === 0 ? 65_534 : process.getuid?.()
  // The limits are in KiB, seconds, and blocks of 512 bytes.
  await expect(limited.importImage('a', { format: 'qcow2', diskPath })).rejects.toMatchObject({
    reason: `${uid} 1048576 600 2048`,
  })
})
