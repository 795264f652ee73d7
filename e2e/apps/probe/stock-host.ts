/** Runs the probe under Debian 13's own Docker, in a VM with Debian's kernel and 16 GiB. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cached, installDebian } from '../../../test-support/debian-disk.ts'
import { root, runTool } from '../../../test-support/system.ts'

const CACHE = join(root, 'node_modules/.cache/stock-docker-host')
const UNIT = 'stock-host.service'
const FILES = ['compose.yaml', 'probe.sh', UNIT]
const TIMEOUT_MS = 60 * 60_000

/** Debian's installer and apt's recommendations would add those after the first line. */
const PACKAGES = [
  ...['systemd-sysv', 'udev', 'dbus', 'linux-image-amd64', 'docker.io', 'docker-compose'],
  ...['docker-cli', 'apparmor', 'procps', 'linux-sysctl-defaults'],
].join()

/** Returns the probe's output. It is cached, and the first call takes minutes. It needs root. */
export function probeStockHost(imagePath: string): string {
  const sources = FILES.map((name) => readFileSync(join(import.meta.dirname, name), 'utf8'))
  const recipe = JSON.stringify([PACKAGES, imagePath, sources])
  const probed = cached(join(CACHE, 'output'), recipe, (folder) => {
    const debian = installDebian(CACHE, PACKAGES, 'trixie')
    cpSync(import.meta.dirname, join(debian, 'srv/probe'), { recursive: true })
    copyFileSync(imagePath, join(debian, 'srv/probe/image.tar'))
    copyFileSync(join(import.meta.dirname, UNIT), join(debian, 'etc/systemd/system', UNIT))
    const [disk, consoleLog] = [join(folder, 'disk'), join(CACHE, 'console.log')]
    runTool('mkfs.ext4', ['-q', '-d', debian, disk, '4G'])
    const output = boot({ debian, disk, consoleLog })
    rmSync(disk)
    if (!output.includes('the probe has ended')) throw new Error(`${output}\nSee ${consoleLog}.`)
    writeFileSync(join(folder, 'probe.txt'), output)
  })
  return readFileSync(join(probed, 'probe.txt'), 'utf8')
}

function boot({ debian, disk, consoleLog }: Record<'debian' | 'disk' | 'consoleLog', string>) {
  const settings = `root=/dev/vda rw console=ttyS0 cryptomgr.notests systemd.wants=${UNIT}`
  const args = [
    ...['--pdeathsig', 'KILL', 'qemu-system-x86_64', '-nodefaults', '-display', 'none'],
    ...['-M', 'q35', '-accel', 'tcg', '-cpu', 'max,la57=off', '-m', '16G', '-no-reboot'],
    // The clock counts instructions, so no timeout expires because this host is slow.
    ...['-icount', 'shift=0,sleep=off', '-serial', `file:${consoleLog}`, '-serial', 'stdio'],
    ...['-drive', `file=${disk},format=raw,if=virtio,cache=unsafe`, '-append', settings],
    ...['-kernel', join(debian, 'vmlinuz'), '-initrd', join(debian, 'initrd.img')],
  ]
  return execFileSync('setpriv', args, { encoding: 'utf8', timeout: TIMEOUT_MS })
}
