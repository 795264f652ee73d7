/** Finds or downloads the etcd binary. */
import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { missingTools, root } from '@mycelium/test-support/system'
import { MachineLacksError } from './contender.ts'

const PACKAGE = 'etcd-server'

/** Debian's build of etcd. */
export interface EtcdProgram {
  readonly path: string
  /** The program's name and version. */
  readonly name: string
}

/**
 * Finds etcd on the PATH, or else unpacks Debian's package into a cache. It is not installed,
 * because that would start a systemd service.
 *
 * @throws {MachineLacksError} if neither works
 */
export function findEtcd(): EtcdProgram {
  const path = missingTools(['etcd'], PACKAGE) === undefined ? 'etcd' : fetchEtcd()
  const [, version = 'of unknown version'] =
    /^etcd Version: (\S+)$/m.exec(execFileSync(path, ['--version'], { encoding: 'utf8' })) ?? []
  return { path, name: `etcd ${version}` }
}

function fetchEtcd(): string {
  const folder = join(root, 'node_modules/.cache', PACKAGE)
  const path = join(folder, 'usr/bin/etcd')
  if (existsSync(path)) return path
  const download = `${folder}.download`
  rmSync(download, { recursive: true, force: true })
  mkdirSync(download, { recursive: true })
  const run = (command: string, ...args: readonly string[]): void =>
    void execFileSync(command, args, { cwd: download, stdio: ['ignore', 'ignore', 'pipe'] })
  try {
    run('apt-get', 'download', '-qq', PACKAGE)
    run('dpkg-deb', '-x', ...globSync('*.deb', { cwd: download }), 'unpacked')
    renameSync(join(download, 'unpacked'), folder)
  } catch (cause) {
    throw new MachineLacksError(`missing: etcd; try: apt-get install ${PACKAGE}`, { cause })
  } finally {
    rmSync(download, { recursive: true, force: true })
  }
  return path
}
