import { execFileSync } from 'node:child_process'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type ImageStore, openImageStore } from '../../src/index.ts'
import {
  type ContainerInit,
  dockerArchive,
  folder,
  hardLink,
  link,
  ociArchive,
} from '../archive-kit.ts'
import { boot } from '../boot-kit.ts'
import { busybox } from '../busybox.ts'
import { lacking } from '../lacking.ts'

let home: string
let store: ImageStore
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'images-'))
  store = await openImageStore({ folder: join(home, 'store') })
})
afterEach(async () => {
  await store.stop()
  await rm(home, { recursive: true })
})

async function archive(content: Buffer): Promise<{ format: 'container'; archivePath: string }> {
  const archivePath = join(home, 'image.tar')
  await writeFile(archivePath, content)
  return { format: 'container', archivePath }
}

const LARGE_BYTES = 32 * 2 ** 20
const SMALL_MEBIBYTES = 96

const SCRIPT = `#!/bin/sh
echo "args $*"; echo "env $WHO $HOME"; echo "in $PWD"; echo "as $(id)"
[ ! -e /data/again ] || exit 0
cat /etc/kept /proc/sys/kernel/hostname /etc/hosts; ls -1 /etc
stat -c '%n %a %u %g %h' /data /bin/busybox /data/*
stat -c '%n %F %a %t %T' /odd/[bcp]; stat -c %h /many/0; cat /odd/up /odd/caf?
echo written > /data/own && cat /data/own
[ $$ != 1 ] || sleep 1000
cat /etc/resolv.conf; echo > /data/again
exit 7
`

/** Builds an image of two layers. The second hides and changes files of the first. */
async function container(): Promise<ContainerInit> {
  const programs = ['sh', 'cat', 'ls', 'stat', 'id', 'sleep']
  return {
    layers: [
      [
        ...[folder('bin/'), { path: 'bin/busybox', mode: 0o755, content: await busybox() }],
        ...programs.map((name) => link(`bin/${name}`, 'busybox')),
        ...[folder('etc/'), { path: 'etc/old' }, { path: 'etc/kept', content: 'first\n' }],
        { path: 'etc/passwd', content: 'web:x:7:8::/home/web:/bin/sh\n' },
      ],
      [
        ...[{ path: 'etc/.wh.old' }, { path: 'etc/kept', content: 'second\n' }],
        folder('data/', { mode: 0o750, uid: 7, gid: 8 }),
        { path: 'data/it "is" <2>', mode: 0o4755, uid: 70_000 },
        ...[{ path: 'data/a', content: 'x' }, hardLink('data/b', 'data/a')],
        { path: 'run', mode: 0o755, content: SCRIPT },
        ...[folder('sbin/'), link('sbin/init', '../run')],
        { path: 'dev/console', flag: '3', device: [5, 1] },
        { path: '/odd/b', flag: '4', device: [8, 2] },
        { path: '../odd/c', flag: '3', device: [1, 3], mode: 0o666 },
        ...[{ path: 'odd/p', flag: '6' }, link('odd/up', '../../../etc/kept')],
        { path: 'name', flag: 'L', content: Buffer.from('odd/café', 'latin1') },
        { path: 'named above', content: 'latin\n' },
        // These entries fill more than one directory block, as in the BusyBox image.
        { path: 'tab\tbed' },
        ...Array.from({ length: 400 }, (_unused, at) => hardLink(`many/${at}`, '/tab\tbed')),
        // This file is larger than half the memory of a small guest.
        { path: 'large', content: Buffer.alloc(LARGE_BYTES) },
      ],
    ],
    config: {
      ...{ Entrypoint: ['/run', 'two words'], Cmd: ['$x'], Env: ['WHO=me', 'PATH=/bin'] },
      ...{ User: 'web', WorkingDir: '/data/work' },
    },
  }
}

const FILES = [
  ...['second', 'shop', '127.0.0.1\tlocalhost', '::1\tlocalhost', '10.0.2.15\tshop'],
  ...['hosts', 'kept', 'passwd'],
  ...['/data 750 7 8 3', '/bin/busybox 755 0 0 1', '/data/a 644 0 0 2', '/data/b 644 0 0 2'],
  ...['/data/it "is" <2> 4755 70000 0 1', '/data/work 755 0 0 2'],
  ...['/odd/b block special file 644 8 2', '/odd/c character special file 666 1 3'],
  ...['/odd/p fifo 644 0 0', '401', 'second', 'latin', 'written'],
]

test('a container runs from memory as its image specifies, and restarts on failure', async () => {
  const pack = (layer: Buffer): Buffer => {
    return layer.length > 1e6 ? gzipSync(layer) : zstdCompressSync(layer)
  }
  await store.importImage('web', await archive(ociArchive({ ...(await container()), pack })))
  const image = await store.openImage('web')
  await using guest = boot(image, { restart: 'on-failure' })
  const start = ['args two words $x', 'env me /home/web', 'in /data/work', 'as uid=7(web) gid=8']
  await guest.exited
  expect(guest.lines.filter((line) => !line.includes('reboot: Power down'))).toEqual([
    ...[...start, ...FILES.toSpliced(FILES.indexOf('passwd') + 1, 0, 'resolv.conf')],
    ...['nameserver 10.0.2.3', 'guest: /run ended with exit code 7'],
    ...['guest: /run starts again in 0.1 s', ...start, 'guest: /run ended with exit code 0'],
  ])
  // A guest with too little memory to unpack all its files must run nothing.
  const least = (await store.leastMemoryOf('web')) / 2 ** 20
  expect(least).toBeGreaterThan(SMALL_MEBIBYTES)
  await using small = boot(image, { memory: SMALL_MEBIBYTES })
  await small.exited
  expect(small.lines.filter((line) => !line.startsWith('['))).toEqual([
    'guest: its files do not fit into its memory: it needs more',
  ])
  expect(least).toBeLessThan(SMALL_MEBIBYTES + 24)
})

const noDisks = lacking('qemu-img', 'mkfs.ext4')
const onDisk = `its files on a disk; as qcow2 it starts the system that it holds${noDisks}`
test.skipIf(noDisks !== '')(onDisk, async () => {
  const init = await container()
  const source = await archive(dockerArchive({ ...init, layers: [...init.layers, [], []] }))
  await store.importImage('web', { ...source, disk: { spareBytes: 1_000_000 } })
  const { diskPath = '' } = await store.openImage('web')
  execFileSync('e2fsck', ['-fn', diskPath], { env: { PATH: '/usr/sbin:/sbin' }, stdio: 'pipe' })
  const copy = join(home, 'disk.qcow2')
  execFileSync('qemu-img', ['convert', '-O', 'qcow2', '-c', diskPath, copy])
  await store.importImage('system', { format: 'qcow2', diskPath: copy })
  // Identical files, here the kernel and the disk, are stored once.
  expect(await readdir(join(home, 'store', 'files'))).toHaveLength(4)
  await using guest = boot(await store.openImage('system'))
  await guest.line(/^written/)
  expect(guest.lines).toEqual([...['args ', 'env  /', 'in /', 'as uid=0 gid=0'], ...FILES])
})
