/**
 * A machine with a real /dev/kvm, on a host that needs none: QEMU emulates an AMD CPU with nested
 * paging, and a stock Debian on it loads kvm_amd. The machine has no network.
 */
import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { root, runTool } from '../../test-support/system.ts'
import type { System } from './systems.ts'

const PACKAGES = 'systemd-sysv,udev,dbus,kmod,linux-image-amd64,qemu-system-x86,iproute2,libatomic1'

/** The unit that runs the test. The first serial line is the kernel's. */
const UNIT = `[Unit]
Wants=dbus.service dev-vdb.device
After=multi-user.target dev-vdb.device
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
ExecStartPre=/bin/mount /dev/vdb /opt
ExecStart=/opt/node /opt/mycelium/dist/kvm-test.js
Environment=HOME=/root XDG_CACHE_HOME=/opt/cache
StandardOutput=tty
TTYPath=/dev/ttyS1
`

/** Units that nothing here needs. Each costs seconds of an emulated boot. */
const UNUSED_UNITS = [
  ...['drm', 'efi_pstore', 'fuse', 'configfs'].map((module) => `modprobe@${module}.service`),
  ...['systemd-logind.service', 'systemd-random-seed.service', 'e2scrub_reap.service'],
  ...['getty-static.service', 'getty.target', 'timers.target'],
]

/** It keeps Debian and the emulator for later runs. */
export const CACHE: string = join(root, 'node_modules/.cache/kvm')

/** The files of an installed Debian. */
export interface Debian {
  readonly disk: string
  readonly kernel: string
  readonly initrd: string
}

export function installDebian(suite: System['suite']): Debian {
  const base = join(CACHE, suite)
  const debian = { disk: `${base}.disk`, kernel: `${base}.kernel`, initrd: `${base}.initrd` }
  if (existsSync(debian.disk)) return debian
  console.log(`# installing Debian ${suite}`)
  rmSync(base, { recursive: true, force: true })
  mkdirSync(base, { recursive: true })
  runTool('unshare', ['--mount', 'sh', 'scripts/kvm/debian-root.sh', base, PACKAGES, suite])
  writeFileSync(join(base, 'etc/systemd/system/kvm-test.service'), UNIT)
  symlinkSync('/opt/qemu-without-vme', join(base, 'usr/local/bin/qemu-system-x86_64'))
  copyFileSync(join(base, 'vmlinuz'), debian.kernel)
  copyFileSync(join(base, 'initrd.img'), debian.initrd)
  runTool('mkfs.ext4', ['-q', '-F', '-d', base, `${base}.new`, '8G'])
  rmSync(base, { recursive: true })
  renameSync(`${base}.new`, debian.disk)
  return debian
}

export interface BootInit {
  readonly debian: Debian
  /** The disk that is mounted at /opt. */
  readonly payload: string
  /** A directory for this run. */
  readonly directory: string
  /** The file for what the kernel and systemd print. */
  readonly consoleLog: string
  readonly timeoutMs: number
}

/** Boots the machine, and yields what the test in it prints. Its disks forget all writes. */
export function boot(init: BootInit): AsyncIterable<string> {
  const { debian, payload, directory, consoleLog, timeoutMs } = init
  const emulator = join(CACHE, 'qemu')
  const workaround = join(directory, 'inject-once.so')
  // QEMU 7.2 lacks the symbols that the workaround needs.
  runTool(process.execPath, ['test-support/fetch-qemu.ts', emulator])
  runTool('gcc', [
    '-O2',
    '-shared',
    '-fPIC',
    'scripts/kvm/programs/inject-once.c',
    '-o',
    workaround,
  ])
  const drive = (file: string): string =>
    `file=${file.replaceAll(',', ',,')},format=raw,if=virtio,snapshot=on`
  const kernelArguments = [
    ...['root=/dev/vda', 'rw', 'console=ttyS0', 'quiet', 'panic=-1', 'mitigations=off'],
    ...['fsck.mode=skip', 'systemd.getty_auto=no', 'systemd.wants=kvm-test'],
    ...['cryptomgr.notests', 'systemd.condition_needs_update=0', 'systemd.condition_first_boot=0'],
    ...UNUSED_UNITS.map((unit) => `systemd.mask=${unit}`),
  ]
  // Whatever ends this process ends the machine: hence setpriv.
  const machine = spawn(
    'setpriv',
    [
      ...['--pdeathsig', 'KILL', join(emulator, 'qemu-system-x86_64')],
      ...['-nodefaults', '-display', 'none', '-no-reboot', '-M', 'q35', '-m', '4096'],
      ...['-accel', 'tcg', '-cpu', 'max,vendor=AuthenticAMD,la57=off'],
      // Its time goes by instructions, so no limit runs out because this host is slow or busy.
      ...['-icount', 'shift=0,sleep=off'],
      ...['-serial', `file:${consoleLog}`, '-serial', 'stdio'],
      ...['-drive', drive(debian.disk), '-drive', drive(payload)],
      ...['-kernel', debian.kernel, '-initrd', debian.initrd, '-append', kernelArguments.join(' ')],
    ],
    {
      env: { ...process.env, LD_PRELOAD: workaround, TMPDIR: directory },
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: timeoutMs,
    },
  )
  return createInterface({ input: machine.stdout, crlfDelay: Infinity })
}
