/**
 * Tests the node under a real systemd, and prints TAP. For each part it boots an emulated Debian 12
 * without a network, in which a script of `fixtures/` acts as the administrator. Each part takes
 * minutes, so CI does not run them.
 *
 *     sudo npm run systemd-guest [-- PART]
 *     sudo npm run systemd-guest -- released CHECKOUT
 */
import { spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { prepareComposeProgram, prepareWireGuardProgram } from '../../packages/images/src/index.ts'
import { installDebian } from '../../test-support/debian-disk.ts'
import { EXIT_MACHINE_LACKS, root, runTool } from '../../test-support/system.ts'

/** The session of each part. Its first lines say what it covers. */
const PARTS: Readonly<Record<string, string>> = {
  setup: 'systemd-setup.sh',
  repair: 'systemd-repair.sh',
  vm: 'systemd-session.sh',
  page: 'systemd-page.sh',
  reach: 'systemd-reach.sh',
  reboot: 'systemd-reboot.sh',
  upgrade: 'systemd-upgrade.sh',
  released: 'systemd-released.sh',
}
/** The time limit of the guest. It only serves to end a hang. */
const GUEST_TIMEOUT_MS = 60 * 60_000
const PACKAGES = [
  ...['systemd-sysv', 'udev', 'dbus', 'linux-image-cloud-amd64', 'qemu-system-x86', 'iproute2'],
  ...['dnsmasq-base', 'passt', 'apparmor', 'openssh-client', 'wireguard-tools'],
].join()
const KERNEL_ARGUMENTS = [
  'root=/dev/vda rw console=ttyS0 systemd.wants=session',
  // These save CPU time. With random addresses, QEMU translates libraries anew for each process.
  'mitigations=off norandmaps cryptomgr.notests systemd.mask=apparmor.service',
].join(' ')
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

if (process.getuid?.() !== 0 || process.arch !== 'x64') {
  console.error('needs root on x86-64; try: sudo npm run systemd-guest')
  process.exit(EXIT_MACHINE_LACKS)
}
// The part `released` runs only if it is named, with a built checkout of a release.
const [wanted, checkout] = process.argv.slice(2)
const parts = Object.entries(PARTS).filter(
  ([name]) => name === (wanted ?? name) && (name === 'released') === (checkout !== undefined),
)
if (parts.length === 0) {
  console.error(`usage: sudo npm run systemd-guest [-- ${Object.keys(PARTS).join(' | ')} CHECKOUT]`)
  process.exit(2)
}
console.log('# preparing Debian 12 with systemd and QEMU')
const debian = installDebian(cache, PACKAGES)
for (const [index, [name, session]] of parts.entries()) {
  console.log(`# Subtest: ${name}`)
  const [disk, consoleLog] = [join(cache, `${name}.disk`), join(cache, `${name}.log`)]
  // The guest has no Internet, so it gets Compose and WireGuard in its cache.
  const cacheFolder = join(debian, 'opt/session/cache')
  if (name === 'page') await prepareComposeProgram({ cacheFolder })
  if (name === 'reach') await prepareWireGuardProgram({ cacheFolder })
  makeDisk({ session, disk })
  const isWhole = await boot({ disk, consoleLog })
  rmSync(disk)
  if (!isWhole) {
    console.log(`Bail out! what the kernel and systemd said: ${consoleLog}`)
    process.exit(1)
  }
  console.log(`ok ${index + 1} - ${name}`)
}
console.log(`1..${parts.length}`)

function makeDisk({ session, disk }: Record<'session' | 'disk', string>): void {
  const folder = join(debian, 'opt/session')
  mkdirSync(folder, { recursive: true })
  runTool('pnpm', ['pack', '--out', join(folder, 'mycelium.tgz')], join(root, 'packages/node'))
  if (checkout !== undefined) {
    runTool(
      'pnpm',
      ['pack', '--out', join(folder, 'released.tgz')],
      join(checkout, 'packages/node'),
    )
  }
  runTool('as', ['-o', join(folder, 'counter'), 'scripts/manual/fixtures/counter.s'])
  runTool('objcopy', ['-O', 'binary', '-j', '.text', join(folder, 'counter')])
  copyFileSync(process.execPath, join(folder, 'node'))
  const fixtures = join(root, 'scripts/manual/fixtures')
  copyFileSync(join(fixtures, session), join(folder, 'session.sh'))
  copyFileSync(join(fixtures, 'systemd-steps.sh'), join(folder, 'steps.sh'))
  writeFileSync(join(debian, 'etc/systemd/system/session.service'), SESSION)
  rmSync(disk, { force: true })
  runTool('mkfs.ext4', ['-q', '-d', debian, disk, '4G'])
}

/**
 * Boots the guest and forwards the session's TAP output. Resolves to true if the session reached
 * its end, which a failure prevents.
 */
async function boot({ disk, consoleLog }: Record<'disk' | 'consoleLog', string>): Promise<boolean> {
  // setpriv makes the guest die with this process.
  const guest = spawn(
    'setpriv',
    [
      ...['--pdeathsig', 'KILL', 'qemu-system-x86_64', '-nodefaults', '-display', 'none'],
      ...['-M', 'q35', '-accel', 'tcg', '-cpu', 'Nehalem', '-m', '2048'],
      // The clock counts instructions, so no timeout expires because this host is slow.
      ...['-icount', 'shift=0,sleep=off'],
      ...['-serial', `file:${consoleLog}`, '-serial', 'stdio'],
      ...['-drive', `file=${basename(disk)},format=raw,if=virtio,cache=unsafe`],
      ...['-kernel', join(debian, 'vmlinuz'), '-initrd', join(debian, 'initrd.img')],
      ...['-append', KERNEL_ARGUMENTS],
    ],
    { cwd: cache, stdio: ['ignore', 'pipe', 'inherit'], timeout: GUEST_TIMEOUT_MS },
  )
  let isWhole = false
  for await (const line of createInterface({ input: guest.stdout })) {
    console.log(`    ${line}`)
    isWhole ||= /^1\.\.\d+$/.test(line)
  }
  return isWhole
}
