/** Checks that the sample images hold every library that their programs load. */
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { prepareContainerArchive } from '../../src/index.ts'
import { lacking } from '../lacking.ts'

const lack = lacking('apt-get', 'unshare')

it.skipIf(lack)(
  `PHP starts in the image of Adminer, with its driver for PostgreSQL${lack}`,
  { timeout: 300_000 },
  async () => {
    const root = await mkdtemp(join(tmpdir(), 'sample-'))
    onTestFinished(() => rm(root, { recursive: true }))
    const { archivePath } = await prepareContainerArchive('adminer')
    execFileSync('tar', ['-C', root, '-xf', archivePath, 'layer.tar'])
    execFileSync('tar', ['-C', root, '-xf', join(root, 'layer.tar')])
    const php = ['/usr/bin/php', '-dextension=pgsql', '-m']
    const modules = execFileSync('unshare', ['--map-root-user', `--root=${root}`, ...php])
    expect(modules.toString().split('\n')).toContain('pgsql')
  },
)
