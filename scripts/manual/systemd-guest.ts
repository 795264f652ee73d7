/**
 * Tests `mycelium install --systemd` under a real systemd, and prints TAP. It boots an emulated
 * Debian 12 without a network, in which `fixtures/systemd-session.sh` acts as the administrator.
 * The VM inside that machine is emulated twice, so the test takes minutes and CI does not run it.
 *
 *     sudo npm run systemd-guest
 */
import { spawn } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { EXIT_MACHINE_LACKS, root, runTool } from '../../test-support/system.ts'

/** The time limit of the guest. It only serves to end a hang. */
const GUEST_TIMEOUT_MS = 60 * 60_000
const PACKAGES = 'systemd-sysv,udev,dbus,linux-image-cloud-amd64,qemu-system-x86,iproute2'
/**
 * The unit that runs the session. It uses the second serial port, because the kernel has the first.
 */
const SESSION = `[Unit]
After=multi-user.target
[Service]
ExecStart=/bin/sh /opt/session/session.sh
StandardOutput=tty
TTYPath=/dev/ttyS1
`

const cache = join(root, 'node_modules/.cache/systemd-guest')
/** The installed Debian, which is kept for the next run. */
const debian = join(cache, 'debian')
const disk = join(cache, 'disk')
const consoleLog = join(cache, 'console.log')

if (process.getuid?.() !== 0 || process.arch !== 'x64') {
  console.error('needs root on x86-64; try: sudo npm run systemd-guest')
  process.exit(EXIT_MACHINE_LACKS)
}
if (!existsSync(debian)) installDebian()
makeDisk()
if (!(await boot())) {
  console.log(`Bail out! what the kernel and systemd said: ${consoleLog}`)
  process.exitCode = 1
}
rmSync(disk)

function installDebian(): void {
  console.log('# installing Debian 12 with systemd and QEMU')
  const making = `${debian}.new`
  rmSync(making, { recursive: true, force: true })
  mkdirSync(making, { recursive: true })
  runTool('unshare', ['--mount', 'sh', 'scripts/kvm/debian-root.sh', making, PACKAGES])
  renameSync(making, debian)
}

function makeDisk(): void {
  const folder = join(debian, 'opt/session')
  mkdirSync(folder, { recursive: true })
  runTool('pnpm', ['pack', '--out', join(folder, 'mycelium.tgz')], join(root, 'packages/node'))
  runTool('as', ['-o', join(folder, 'counter'), 'scripts/manual/fixtures/counter.s'])
  runTool('objcopy', ['-O', 'binary', '-j', '.text', join(folder, 'counter')])
  copyFileSync(process.execPath, join(folder, 'node'))
  copyFileSync(join(root, 'scripts/manual/fixtures/systemd-session.sh'), join(folder, 'session.sh'))
  writeFileSync(join(debian, 'etc/systemd/system/session.service'), SESSION)
  rmSync(disk, { force: true })
  runTool('mkfs.ext4', ['-q', '-d', debian, disk, '4G'])
}

/**
 * Boots the guest and forwards the session's TAP output. Resolves to true if the session reached
 * its end, which a failure prevents.
 */
async function boot(): Promise<boolean> {
  // setpriv makes the guest die with this process.
  const guest = spawn(
    'setpriv',
    [
      ...['--pdeathsig', 'KILL', 'qemu-system-x86_64', '-nodefaults', '-display', 'none'],
      ...['-M', 'q35', '-accel', 'tcg', '-cpu', 'Nehalem', '-m', '2048'],
      // The clock counts instructions, so no timeout expires because this host is slow.
      ...['-icount', 'shift=0,sleep=off'],
      ...['-serial', `file:${consoleLog}`, '-serial', 'stdio'],
      ...['-drive', 'file=disk,format=raw,if=virtio,cache=unsafe'],
      ...['-kernel', join(debian, 'vmlinuz'), '-initrd', join(debian, 'initrd.img')],
      ...['-append', 'root=/dev/vda rw console=ttyS0 mitigations=off systemd.wants=session'],
    ],
    { cwd: cache, stdio: ['ignore', 'pipe', 'inherit'], timeout: GUEST_TIMEOUT_MS },
  )
  let isWhole = false
  for await (const line of createInterface({ input: guest.stdout })) {
    console.log(line)
    isWhole ||= /^1\.\.\d+$/.test(line)
  }
  return isWhole
}
