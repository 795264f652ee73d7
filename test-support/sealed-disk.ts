/**
 * Builds a small Debian 13 that boots by its signed shim, GRUB and kernel. It unlocks a LUKS volume
 * by a key that is sealed in its TPM. `sealed-disk/init.sh` says what it prints.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cached } from './debian-disk.ts'
import { root, runTool } from './system.ts'

const PACKAGES = [
  ...['shim-signed', 'grub-efi-amd64-signed', 'linux-image-cloud-amd64'],
  ...['base-files', 'busybox', 'cryptsetup-bin', 'tpm2-tools', 'gdisk', 'mtools'],
].join()
const BUILD = join(import.meta.dirname, 'sealed-disk/build.sh')
const INIT = join(import.meta.dirname, 'sealed-disk/init.sh')

/** Returns the path of the raw disk. It needs root on x86-64, and the first call takes a minute. */
export function prepareSealedDisk(): string {
  const cache = join(root, 'node_modules/.cache/sealed-disk')
  const run = (...args: string[]): void => void runTool('unshare', ['--mount', 'sh', ...args])
  const recipe = PACKAGES + [BUILD, INIT].map((path) => readFileSync(path, 'utf8')).join()
  const made = cached(join(cache, 'disk'), recipe, (folder) => {
    const files = cached(join(cache, 'trixie'), PACKAGES, (empty) =>
      run('test-support/debian-root.sh', empty, PACKAGES, 'trixie', 'extract'),
    )
    run(BUILD, files, folder, INIT)
  })
  return join(made, 'disk')
}
