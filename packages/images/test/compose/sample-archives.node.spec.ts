/** Checks that the sample images hold every library that their programs load. */
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { prepareContainerArchive } from '../../src/index.ts'
import { lacking } from '../lacking.ts'

const lack = lacking('apt-get', 'unshare')

/** Builds a sample image in an empty cache, and returns what a command prints in it. */
async function runIn(kind: 'adminer' | 'postgres', ...command: string[]): Promise<string> {
  const root = await mkdtemp(join(tmpdir(), 'sample-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const { archivePath } = await prepareContainerArchive(kind, { cacheFolder: join(root, 'cache') })
  execFileSync('tar', ['-C', root, '-xf', archivePath, 'layer.tar'])
  execFileSync('tar', ['-C', root, '-xf', join(root, 'layer.tar')])
  return execFileSync('unshare', ['--map-root-user', `--root=${root}`, ...command]).toString()
}

describe.skipIf(lack)(`a sample image${lack}`, { timeout: 300_000 }, () => {
  it('of Adminer starts PHP, with its driver for PostgreSQL', async () => {
    const modules = await runIn('adminer', '/usr/bin/php', '-dextension=pgsql', '-m')
    expect(modules.split('\n')).toContain('pgsql')
  })

  it('of PostgreSQL starts the server program', async () => {
    expect(await runIn('postgres', '/usr/bin/postgres', '--version')).toContain('(PostgreSQL)')
  })
})
