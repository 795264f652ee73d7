/** Installs the stock Debian servers from which the machines of the rig boot. It needs root. */
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cached } from '../../test-support/debian-disk.ts'
import { root, runTool } from '../../test-support/system.ts'

/** The suites, by the name of their system. */
export const SYSTEMS = { 'debian-13': 'trixie', 'debian-12': 'bookworm' } as const
export type SystemName = keyof typeof SYSTEMS

/** The user whom Debian's installer creates. */
export const OWNER = 'owner'

/** Holds the roots, and the disks of running machines. */
export const STOCK_CACHE: string = join(root, 'node_modules/.cache/stock')

/** What a server has besides Debian's important packages. QEMU and passt are not among them. */
const PACKAGES = 'dbus,libpam-systemd,ca-certificates,sudo,ufw,needrestart'

/** These units would act on the kernel, clock, devices or disks of the real machine. */
const MASKED_UNITS = [
  ...['udev-trigger', 'sysctl', 'binfmt', 'modules-load', 'timesyncd', 'pstore', 'random-seed']
    .concat('remount-fs')
    .map((name) => `systemd-${name}.service`),
  ...['kmod-static-nodes', 'modprobe@', 'apparmor', 'e2scrub_reap', 'qemu-kvm']
    .concat('console-getty', 'getty-static', 'getty@')
    .map((name) => `${name}.service`),
  ...['kernel-debug', 'kernel-tracing', 'kernel-config', 'fs-fuse-connections'].map(
    (name) => `sys-${name}.mount`,
  ),
  ...['dev-hugepages.mount', 'proc-sys-fs-binfmt_misc.mount', 'proc-sys-fs-binfmt_misc.automount'],
  ...['systemd-journald-audit.socket', 'fstrim.timer', 'e2scrub_all.timer'],
  // These would take apt's lock at a random time.
  ...['apt-daily.timer', 'apt-daily-upgrade.timer'],
]
/** udev also hears of the real machine's devices, so only the rules for interfaces stay. */
const KEPT_RULES = /net|ifupdown|^99-systemd/

/** Runs a command in the root `$0`, with this machine's name service. */
const CHROOT = `for file in /etc/hosts /etc/resolv.conf; do mount --bind $file "$0$file"; done
  DEBIAN_FRONTEND=noninteractive LC_ALL=C exec chroot "$0" "$@"`

/** Returns the directory of a system. The first call takes minutes. */
export function prepareRoot(system: SystemName): string {
  const recipe = [PACKAGES, MASKED_UNITS, KEPT_RULES, configure].join()
  return cached(join(STOCK_CACHE, system), recipe, (folder) => {
    const line = ['test-support/debian-root.sh', folder, PACKAGES, SYSTEMS[system], 'important']
    runTool('unshare', ['--mount', 'sh', ...line])
    configure(folder)
    runInRoot(folder, ['apt-get', 'update', '-qq'])
  })
}

/**
 * Puts into apt's cache what `apt-get install ARGS` needs, since the machines reach no mirror.
 * Lists that name files which the mirror has dropped are renewed.
 */
export function downloadPackages(folder: string, args: readonly string[]): void {
  const download = ['apt-get', 'install', '--download-only', '--yes', '-qq', ...args]
  try {
    runInRoot(folder, download)
  } catch {
    runInRoot(folder, ['apt-get', 'update', '-qq'])
    runInRoot(folder, download)
  }
}

/** Writes a file below a root, with the directories that lead to it. */
export function writeBelow(folder: string, path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), content)
}

function configure(folder: string): void {
  writeBelow(folder, 'etc/network/interfaces.d/eth0', 'auto eth0\niface eth0 inet dhcp\n')
  for (const file of ['hosts', 'resolv.conf']) writeBelow(folder, `etc/${file}`, '')
  rmSync(join(folder, 'var/lib/dbus/machine-id'), { force: true })
  runInRoot(folder, ['useradd', '--create-home', '--shell', '/bin/bash', '--groups', 'sudo', OWNER])
  writeBelow(folder, `etc/sudoers.d/${OWNER}`, `${OWNER} ALL=(ALL) NOPASSWD: ALL\n`)
  // A pulled plug loses no unsynced write here, so dpkg's syncs would only take time.
  writeBelow(folder, 'etc/dpkg/dpkg.cfg.d/unsafe-io', 'force-unsafe-io\n')
  const rules = readdirSync(join(folder, 'lib/udev/rules.d')).filter((it) => !KEPT_RULES.test(it))
  const masks = { 'systemd/system': MASKED_UNITS, 'udev/rules.d': rules }
  for (const [directory, names] of Object.entries(masks)) {
    for (const name of names) {
      rmSync(join(folder, 'etc', directory, name), { force: true })
      symlinkSync('/dev/null', join(folder, 'etc', directory, name))
    }
  }
}

function runInRoot(folder: string, command: readonly string[]): void {
  runTool('unshare', ['--mount', 'sh', '-ec', CHROOT, folder, ...command])
}
