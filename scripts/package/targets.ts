/** The architectures of the packages, and the build of Node for each. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../test-support/system.ts'

export interface Target {
  /** Debian's name. */
  readonly name: string
  /** Node's name. */
  readonly arch: string
  /** The Debian and Ubuntu package of its QEMU. */
  readonly qemu: string
}

export const TARGETS: readonly Target[] = [
  { name: 'amd64', arch: 'x64', qemu: 'qemu-system-x86' },
  { name: 'arm64', arch: 'arm64', qemu: 'qemu-system-arm' },
]

/**
 * Returns the directory of the pinned Node for an architecture, which has `bin/node` and `LICENSE`.
 * That of another architecture is installed into the cache. It is no dependency of the workspace,
 * because with both builds installed `node` would be the arm64 one.
 */
export function nodeFolderFor(arch: string): string {
  const name = `node-linux-${arch}`
  if (arch === process.arch) return join(root, 'node_modules', name)
  const manifest = readFileSync(join(root, 'native/package.json'), 'utf8')
  const { optionalDependencies } = JSON.parse(manifest) as {
    readonly optionalDependencies: Readonly<Record<string, string>>
  }
  const pinned = `${name}@${optionalDependencies[name]}`
  const prefix = join(root, 'node_modules/.cache', pinned)
  const folder = join(prefix, 'node_modules', name)
  if (!existsSync(join(folder, 'bin/node'))) {
    // Without --force, npm rejects a package for another architecture, even with --cpu.
    execFileSync('npm', ['install', '--prefix', prefix, '--no-save', '--force', pinned], {
      stdio: ['ignore', 2, 2],
    })
  }
  return folder
}
