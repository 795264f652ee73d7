/** Builds a disk with a stock Debian 12 that boots by BIOS and by UEFI, with its root on LVM. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { root, runTool } from './system.ts'

const PACKAGES = [
  ...['grub-pc-bin', 'grub-efi-amd64-bin', 'efibootmgr', 'gdisk', 'mtools', 'linux-image-amd64'],
  ...['systemd-sysv', 'systemd-timesyncd', 'systemd-resolved', 'udev', 'dbus', 'lvm2', 'e2fsprogs'],
  ...['cloud-init', 'openssh-server', 'sudo', 'iproute2', 'netbase'],
].join()
const SCRIPT = join(import.meta.dirname, 'debian-disk.sh')

/** Returns a directory in `cache` with a minimal Debian and these packages. It needs root. */
export function installDebian(cache: string, packages: string, suite = 'bookworm'): string {
  return cached(join(cache, suite), packages, (folder) => {
    runTool('unshare', ['--mount', 'sh', 'test-support/debian-root.sh', folder, packages, suite])
  })
}

/** Returns the path of the raw disk. It needs root on x86-64, and the first call takes minutes. */
export function prepareDebianDisk(): string {
  const cache = join(root, 'node_modules/.cache/debian-disk')
  const made = cached(join(cache, 'disk'), PACKAGES + readFileSync(SCRIPT, 'utf8'), (folder) => {
    runTool('unshare', ['--mount', 'sh', SCRIPT, installDebian(cache, PACKAGES), folder])
  })
  return join(made, 'disk')
}

/** Returns a directory that `fill` has filled. It is kept for later calls with the same recipe. */
export function cached(prefix: string, recipe: string, fill: (folder: string) => void): string {
  const folder = `${prefix}-${hash('sha256', recipe).slice(0, 8)}`
  if (existsSync(folder)) return folder
  const making = `${folder}.new`
  rmSync(making, { recursive: true, force: true })
  mkdirSync(making, { recursive: true })
  fill(making)
  renameSync(making, folder)
  return folder
}
