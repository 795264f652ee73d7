/**
 * Tests the node under a real systemd, and prints TAP. For each part it boots a Debian 12 without
 * a way out, in which a script of `fixtures/` acts as the administrator. That is a stock machine of
 * `e2e/stock`, or an emulated one for a part that needs a kernel of its own.
 *
 *     sudo npm run systemd-guest [-- PART]
 *     sudo npm run systemd-guest -- released [CHECKOUT]
 */
import { spawn } from 'node:child_process'
import { copyFileSync, mkdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { prepareComposeProgram, prepareWireGuardProgram } from '../../packages/images/src/index.ts'
import { installDebian } from '../../test-support/debian-disk.ts'
import { IS_LONG_FORM } from '../../test-support/long-form.ts'
import { root, runTool } from '../../test-support/system.ts'
import { requireRoot, runIsolated } from '../stock/isolation.ts'
import { downloadPackages, prepareRoot, writeBelow } from '../stock/root.ts'
import { buildRelease, releasedCommits } from '../../test-support/release-checkouts.ts'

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
/** The short form runs this part, so the long form does not. */
const SHORT_PART = 'setup'
/** These parts need AppArmor, the kernel's WireGuard, and a reset that loses unsynced writes. */
const EMULATED_PARTS: readonly string[] = ['vm', 'reach', 'upgrade']
/** The time limit of the guest. It only serves to end a hang. */
const GUEST_TIMEOUT_MS = 60 * 60_000
const PACKAGES = [
  ...['systemd-sysv', 'udev', 'dbus', 'linux-image-cloud-amd64', 'qemu-system-x86', 'iproute2'],
  ...['dnsmasq-base', 'passt', 'apparmor', 'openssh-client', 'wireguard-tools', 'libatomic1'],
].join()
const KERNEL_ARGUMENTS = [
  'root=/dev/vda rw console=ttyS0',
  // These save CPU time. With random addresses, QEMU translates libraries anew for each process.
  'mitigations=off norandmaps cryptomgr.notests systemd.mask=apparmor.service',
].join(' ')

const cache = join(root, 'node_modules/.cache/systemd-guest')

requireRoot('npm run systemd-guest')
// The part `released` uses the built checkout that is named, or builds the latest release.
const [wanted, namedCheckout] = process.argv.slice(2)
const parts = Object.entries(PARTS).filter(([name]) =>
  wanted === undefined ? !IS_LONG_FORM || name !== SHORT_PART : name === wanted,
)
if (parts.length === 0) {
  console.error(
    `usage: sudo npm run systemd-guest [-- ${Object.keys(PARTS).join(' | ')} [CHECKOUT]]`,
  )
  process.exit(2)
}
for (const [index, [name, session]] of parts.entries()) {
  console.log(`# Subtest: ${name}`)
  const run = EMULATED_PARTS.includes(name) ? runEmulated : runOnStockMachine
  const isOk = await run(name, session)
  console.log(`${isOk ? 'ok' : 'not ok'} ${index + 1} - ${name}`)
  if (!isOk) process.exitCode = 1
}
console.log(`1..${parts.length}`)

async function runOnStockMachine(name: string, session: string): Promise<boolean> {
  const debian = prepareRoot('debian-12')
  downloadPackages(debian, ['--no-install-recommends', 'qemu-system-x86', 'libatomic1'])
  const layer = join(cache, 'layer')
  // The machines have no Internet, so they get Compose and WireGuard in their caches.
  const cacheFolder = join(layer, 'opt/session/cache')
  if (name === 'page') await prepareComposeProgram({ cacheFolder })
  addSession(layer, session, 'StandardOutput=append:/opt/session/output')
  return await runIsolated(join(root, 'e2e/stock/session.ts'), [debian, layer])
}

async function runEmulated(name: string, session: string): Promise<boolean> {
  const debian = installDebian(cache, PACKAGES)
  const cacheFolder = join(debian, 'opt/session/cache')
  if (name === 'reach') await prepareWireGuardProgram({ cacheFolder })
  // The kernel has the first serial port.
  addSession(debian, session, 'StandardOutput=tty\nTTYPath=/dev/ttyS1')
  const [disk, consoleLog] = [join(cache, `${name}.disk`), join(cache, `${name}.log`)]
  rmSync(disk, { force: true })
  runTool('mkfs.ext4', ['-q', '-d', debian, disk, '4G'])
  const isWhole = await boot({ debian, disk, consoleLog })
  rmSync(disk)
  if (!isWhole) console.log(`# what the kernel and systemd said: ${consoleLog}`)
  return isWhole
}

/**
 * Adds a session to a root file system, with its programs and the unit that runs it at each boot.
 * @param output - the lines of the unit that say where its output goes
 */
function addSession(system: string, session: string, output: string): void {
  const folder = join(system, 'opt/session')
  mkdirSync(folder, { recursive: true })
  runTool('pnpm', ['pack', '--out', join(folder, 'mycelium.tgz')], join(root, 'packages/node'))
  if (session === PARTS['released']) {
    const checkout = namedCheckout ?? buildRelease(releasedCommits()[0] ?? '')
    runTool(
      'pnpm',
      ['pack', '--out', join(folder, 'released.tgz')],
      join(checkout, 'packages/node'),
    )
  }
  runTool('as', ['-o', join(folder, 'counter'), 'e2e/systemd/fixtures/counter.s'])
  runTool('objcopy', ['-O', 'binary', '-j', '.text', join(folder, 'counter')])
  copyFileSync(process.execPath, join(folder, 'node'))
  const fixtures = join(import.meta.dirname, 'fixtures')
  copyFileSync(join(fixtures, session), join(folder, 'session.sh'))
  copyFileSync(join(fixtures, 'systemd-steps.sh'), join(folder, 'steps.sh'))
  const service = `[Service]\nExecStart=/bin/sh /opt/session/session.sh\n${output}\n`
  const units = join(system, 'etc/systemd/system')
  writeBelow(units, 'session.service', `[Unit]\nAfter=multi-user.target\n${service}`)
  writeBelow(units, 'graphical.target.d/session.conf', '[Unit]\nWants=session.service\n')
}

/**
 * Boots the guest and forwards the session's TAP output. Resolves to true if the session reached
 * its end, which a failure prevents.
 */
async function boot(paths: Record<'debian' | 'disk' | 'consoleLog', string>): Promise<boolean> {
  const { debian, disk, consoleLog } = paths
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
