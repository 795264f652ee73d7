import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findProgram } from '@mycelium/interface/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { findPrograms } from '../../src/component/host.ts'
import { stockProgramsOf } from '../../src/core/stock.ts'

it('names all missing tools at once, and prefers the programs of --binaries', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'binaries-'))
  const add = (...names: readonly string[]): void => {
    for (const name of names) writeFileSync(join(folder.path, name), '', { mode: 0o755 })
  }
  const find = () => findPrograms('agent', folder.path)
  vi.stubEnv('PATH', '')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(find).toThrow(`${folder.path} has no program`)
  add(...stockProgramsOf('agent'), 'containerd', 'runc', 'ip', 'nft')
  // Where /usr/sbin is /usr/bin, no PATH hides these two.
  if (!findProgram('unshare'))
    expect(find).toThrow(/^unshare and nsenter are not installed.*apt-get install util-linux$/)
  add('unshare', 'nsenter')
  expect(find()).toMatchObject({
    ip: join(folder.path, 'ip'),
    kubelet: join(folder.path, 'kubelet'),
  })
})
