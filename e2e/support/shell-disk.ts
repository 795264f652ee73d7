import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const MKFS = '/sbin/mkfs.ext4'

/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NO_MKFS = spawnSync(MKFS, ['-V']).status === 0 ? '' : ' (not tried: no e2fsprogs)'

/** Makes a raw disk of 16 MiB that runs a shell script, which has `/boots` to count in. */
export function makeShellDisk(folder: string, init: string): string {
  const [root, disk] = [join(folder, 'root'), join(folder, 'disk')]
  const put = (path: string, content: string | Uint8Array): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
    chmodSync(join(root, path), 0o755)
  }
  const programs = ['sh', 'sync', 'stat', 'sleep'].map((name) => `/bin/${name}`)
  const libraries = execFileSync('ldd', programs, { encoding: 'utf8' }).match(/\/\S+(?= \()/g) ?? []
  for (const path of new Set([...programs, ...libraries])) put(path, readFileSync(path))
  put('sbin/init', init)
  put('boots', '0\n')
  execFileSync(MKFS, ['-q', '-b', '4096', '-d', root, disk, '16M'])
  return disk
}
