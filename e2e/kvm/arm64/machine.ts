/**
 * An arm64 machine with a real /dev/kvm: QEMU emulates the core and the interrupt controller of a
 * Raspberry Pi 5, with their virtualization extensions. The machine has no network.
 */
import { copyFileSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { writeCpio } from '../../../packages/images/src/core/cpio.ts'
import {
  prepareComposeGuest,
  prepareContainerArchive,
  prepareGuestImage,
} from '../../../packages/images/src/index.ts'
import { runTool } from '../../../test-support/system.ts'
import {
  cached,
  type Debian,
  emulate,
  type EmulateInit,
  filesIn,
  INSTALLER,
  sourceOf,
} from '../nested-machine.ts'
import { bundleTest, copyToCache } from '../payload.ts'

export const EMULATOR = 'qemu-system-aarch64'

/** They are only unpacked, because this host cannot run their scripts. So there is no systemd. */
const PACKAGES = [
  ...['linux-image-cloud-arm64', 'busybox-static', 'kmod', 'base-files', 'base-passwd', 'dash'],
  ...['coreutils', 'util-linux', 'mount', 'tar'],
  ...['qemu-system-arm', 'passt', 'e2fsprogs', 'iproute2', 'libatomic1', 'libstdc++6'],
].join()

/** The machine's first program, for BusyBox's shell. */
const INIT = `#!/busybox sh
set -e
/busybox insmod /virtio_blk.ko.xz
/busybox mount -t devtmpfs devtmpfs /dev
/busybox mount -t ext4 /dev/vda /root
/busybox mount -t ext4 /dev/vdb /root/opt
exec /busybox switch_root /root /usr/bin/busybox sh /opt/start.sh
`

/**
 * QEMU's counter ticks at most once per nanosecond, and so once per instruction, whatever frequency
 * the CPU reports (`gt_cntfrq_period_ns` in its target/arm/cpu.c). With this one, the machine runs
 * four billion instructions in each of its seconds, so that periodic work takes less of a run.
 */
const CPU = 'cortex-a76,cntfrq=4000000000'

/** The bound on a run, only so that a hang ends. */
const TIMEOUT_MS = 120 * 60_000

export async function installDebian(): Promise<Debian> {
  const installed = await cached(
    'kvm-arm64',
    [PACKAGES, INIT, sourceOf(INSTALLER)],
    (directory) => {
      console.log('# unpacking Debian trixie for arm64')
      const base = join(directory, 'root')
      const { disk, kernel, initrd } = filesIn(directory)
      const find = (pattern: string): string => join(base, globSync(pattern, { cwd: base }).join())
      mkdirSync(base)
      runTool('unshare', ['--mount', 'sh', INSTALLER, base, PACKAGES, 'trixie', 'extract', 'arm64'])
      mkdirSync(join(base, 'opt'), { recursive: true })
      for (const name of ['passwd', 'group']) {
        copyFileSync(find(`usr/share/base-passwd/${name}.master`), join(base, 'etc', name))
      }
      writeFileSync(join(base, 'etc/group'), 'kvm:x:990:\n', { flag: 'a' })
      copyFileSync(find('boot/vmlinuz-*'), kernel)
      runTool('/sbin/depmod', ['-b', base, basename(find('usr/lib/modules/*'))])
      const file = (path: string, content: Uint8Array) =>
        ({ type: 'file', path, mode: 0o755, content }) as const
      const module = find('usr/lib/modules/*/kernel/drivers/block/virtio_blk.ko.xz')
      // The kernel's own archive has /dev/console and /root.
      const entries = [
        file('init', Buffer.from(INIT)),
        file('busybox', readFileSync(find('usr/bin/busybox'))),
        file('virtio_blk.ko.xz', readFileSync(module)),
      ]
      writeFileSync(initrd, writeCpio(entries))
      runTool('mkfs.ext4', ['-q', '-F', '-d', base, disk, '32G'])
      rmSync(base, { recursive: true })
    },
  )
  return filesIn(installed)
}

/** Makes the disk for /opt in `directory`, with the product, its guests and the test. */
export async function makePayload(directory: string, hasProject: boolean): Promise<string> {
  const files = join(directory, 'payload')
  mkdirSync(files)
  const pack = ['scripts/package.ts', '--arch', 'arm64', '--out', directory]
  runTool(process.execPath, ['--conditions=@mycelium/source', ...pack])
  const archive = join(directory, globSync('*.tar.gz', { cwd: directory }).join())
  runTool('tar', ['--extract', `--file=${archive}`, `--directory=${files}`])
  copyFileSync(join(import.meta.dirname, 'start.sh'), join(files, 'start.sh'))
  await bundleTest('arm64/inside.ts', files)
  const init = { architecture: 'aarch64' } as const
  copyToCache(await prepareGuestImage(init), files)
  if (hasProject) {
    const guest = await prepareComposeGuest(init)
    const { archivePath } = await prepareContainerArchive('redis', init)
    copyToCache(guest, files, guest.systemDiskPath, archivePath)
  }
  const disk = join(directory, 'payload.disk')
  runTool('mkfs.ext4', ['-q', '-d', files, disk, '4G'])
  return disk
}

/** Boots the machine, and yields what the kernel and the test print. */
export function boot(
  files: Pick<EmulateInit, 'debian' | 'payload' | 'directory'>,
  hasProject: boolean,
): AsyncIterable<string> {
  const kernelArguments = [
    ...['console=ttyAMA0', 'quiet', 'panic=-1', 'mitigations=off', 'cryptomgr.notests'],
    'init_on_alloc=0', // Debian's kernel would clear each page that it allocates for itself.
    // The kernel passes a setting that it does not know to the first program, as a variable.
    ...(hasProject ? ['HAS_PROJECT=1'] : []),
  ]
  return emulate({ ...files, emulator: EMULATOR, kernelArguments, timeoutMs: TIMEOUT_MS }, [
    ...['-M', 'virt,virtualization=on,gic-version=2', '-cpu', CPU, '-m', '6144'],
    ...['-serial', 'stdio'],
  ])
}
