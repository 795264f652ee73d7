/**
 * A machine with a real /dev/kvm, on a host that needs none: QEMU emulates an AMD CPU with nested
 * paging, and a stock Debian on it loads kvm_amd. The machine has no network.
 */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { openGuestCache } from '../../packages/images/src/guest/cache.ts'
import { root, runTool } from '../../test-support/system.ts'
import { type System, VENDORS } from './systems.ts'

/** The cloud kernel has KVM too, and it installs and boots much faster than the generic one. */
const PACKAGES =
  'systemd-sysv,udev,dbus,kmod,linux-image-cloud-amd64,qemu-system-x86,iproute2,libatomic1'
export const INSTALLER = 'test-support/debian-root.sh'
const QEMU_WRAPPER = '/opt/qemu-without-vme'
const QEMU_FETCHER = 'test-support/fetch-qemu.ts'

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

/**
 * The emulated CPU. It does not claim fast string instructions: QEMU executes them byte by byte,
 * and without the claim Linux and glibc copy and clear memory in larger steps.
 */
const CPU = `max,vendor=${VENDORS[0]},la57=off,erms=off,fsrm=off,fzrm=off,fsrs=off,fsrc=off`

/**
 * A second socket, with the same CPU from another vendor. Two machines cannot take its place. The
 * clock of each counts its own instructions and skips idle time, so the clocks would drift apart
 * without a bound, and no lease between them would hold. With the host's clock instead, an emulated
 * daemon would miss its deadlines. Intel cannot be the other vendor, since QEMU emulates no VMX.
 *
 * `xlevel` adds the CPUID leaf from which glibc reads the caches of a Hygon CPU. QEMU crashes on it
 * otherwise.
 */
const SECOND_CPU = [
  ...['-smp', '1,sockets=2,maxcpus=2'],
  '-device',
  `max-x86_64-cpu,socket-id=1,core-id=0,thread-id=0,vendor=${VENDORS[1]},xlevel=0x8000001d`,
]

/** The directory for the files of a run, and for its console log. */
export const RUNS: string = join(root, 'node_modules/.cache/kvm')

/** The files of an installed Debian. */
export interface Debian {
  readonly disk: string
  readonly kernel: string
  readonly initrd: string
}

/** Makes a directory in the cache of guests, which all checkouts share, once for each recipe. */
export async function cached(
  kind: string,
  recipe: readonly string[],
  make: (directory: string) => void,
): Promise<string> {
  const name = `${kind}-${hash('sha256', JSON.stringify(recipe)).slice(0, 16)}`
  const cache = await openGuestCache()
  return await cache.getOrBuild(name, (directory) => Promise.resolve(make(directory)))
}

export const sourceOf = (file: string): string => readFileSync(join(root, file), 'utf8')

export const filesIn = (directory: string): Debian => ({
  disk: join(directory, 'disk'),
  kernel: join(directory, 'kernel'),
  initrd: join(directory, 'initrd'),
})

export async function installDebian(suite: System['suite']): Promise<Debian> {
  const recipe = [PACKAGES, UNIT, QEMU_WRAPPER, sourceOf(INSTALLER)]
  const installed = await cached(`kvm-${suite}`, recipe, (directory) => {
    console.log(`# installing Debian ${suite}`)
    const base = join(directory, 'root')
    const { disk, kernel, initrd } = filesIn(directory)
    mkdirSync(base)
    runTool('unshare', ['--mount', 'sh', INSTALLER, base, PACKAGES, suite])
    writeFileSync(join(base, 'etc/systemd/system/kvm-test.service'), UNIT)
    symlinkSync(QEMU_WRAPPER, join(base, 'usr/local/bin/qemu-system-x86_64'))
    copyFileSync(join(base, 'vmlinuz'), kernel)
    copyFileSync(join(base, 'initrd.img'), initrd)
    runTool('mkfs.ext4', ['-q', '-F', '-d', base, disk, '8G'])
    rmSync(base, { recursive: true })
  })
  return filesIn(installed)
}

/** Resolves to the path of a newer QEMU. QEMU 7.2 lacks the symbols that amd-v-fixes.c needs. */
export async function fetchEmulator(): Promise<string> {
  const fetched = await cached('kvm-emulator', [sourceOf(QEMU_FETCHER)], (directory) => {
    runTool(process.execPath, [QEMU_FETCHER, join(directory, 'qemu')])
  })
  return join(fetched, 'qemu/qemu-system-x86_64')
}

export interface BootInit {
  readonly emulator: string
  readonly debian: Debian
  /** The disk that is mounted at /opt. */
  readonly payload: string
  /** A directory for this run. */
  readonly directory: string
  /** The file for what the kernel and systemd print. */
  readonly consoleLog: string
  readonly timeoutMs: number
  readonly hasSecondCpu: boolean
}

/** Boots the machine, and yields what the test in it prints. */
export function boot(init: BootInit): AsyncIterable<string> {
  const workaround = join(init.directory, 'amd-v-fixes.so')
  runTool('gcc', ['-O2', '-shared', '-fPIC', 'e2e/kvm/programs/amd-v-fixes.c', '-o', workaround])
  const kernelArguments = [
    ...['root=/dev/vda', 'rw', 'console=ttyS0', 'quiet', 'panic=-1', 'mitigations=off'],
    'init_on_alloc=0', // Debian's kernel would clear each page that it allocates for itself.
    ...['fsck.mode=skip', 'systemd.getty_auto=no', 'systemd.wants=kvm-test'],
    ...['cryptomgr.notests', 'systemd.condition_needs_update=0', 'systemd.condition_first_boot=0'],
    ...UNUSED_UNITS.map((unit) => `systemd.mask=${unit}`),
  ]
  return emulate({ ...init, kernelArguments, environment: { LD_PRELOAD: workaround } }, [
    // Each device costs the emulated boot a driver.
    ...['-M', 'q35,sata=off,smbus=off,i8042=off', '-m', '4096', '-cpu', CPU],
    ...(init.hasSecondCpu ? SECOND_CPU : []),
    ...['-serial', `file:${init.consoleLog}`, '-serial', 'stdio'],
  ])
}

export interface EmulateInit extends Omit<BootInit, 'consoleLog' | 'hasSecondCpu'> {
  readonly kernelArguments: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
}

/** Runs the emulator with this hardware, and yields its output. The disks forget all writes. */
export function emulate(init: EmulateInit, hardware: readonly string[]): AsyncIterable<string> {
  const { emulator, debian, payload, directory, kernelArguments, timeoutMs } = init
  const drive = (file: string): string =>
    `file=${file.replaceAll(',', ',,')},format=raw,if=virtio,snapshot=on`
  // setpriv makes the machine die with this process.
  const machine = spawn(
    'setpriv',
    [
      ...['--pdeathsig', 'KILL', emulator],
      ...['-nodefaults', '-display', 'none', '-no-reboot', '-accel', 'tcg', ...hardware],
      // The clock counts instructions, so no timeout expires because this host is slow or busy.
      ...['-icount', 'shift=0,sleep=off'],
      ...['-drive', drive(debian.disk), '-drive', drive(payload)],
      ...['-kernel', debian.kernel, '-initrd', debian.initrd, '-append', kernelArguments.join(' ')],
    ],
    {
      env: { ...process.env, ...init.environment, TMPDIR: directory },
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: timeoutMs,
    },
  )
  return createInterface({ input: machine.stdout, crlfDelay: Infinity })
}
