import { execFileSync } from 'node:child_process'
import { existsSync, globSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { missingTools, root } from '@mycelium/test-support/system'
import { MachineLacksError } from './contender.ts'

const PACKAGE = 'etcd-server'

/** etcd as Debian builds it. */
export interface EtcdProgram {
  readonly path: string
  /** With its version. */
  readonly name: string
}

/**
 * The one on the PATH. Otherwise Debian's package is fetched and unpacked beside other caches, not
 * installed: an installed one starts a service where systemd runs.
 *
 * @throws {MachineLacksError} neither can be had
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
