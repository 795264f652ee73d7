import { mkdtemp, rename, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { writeNewFile } from '../../src/cli/new-file.ts'

it('gives the mode to the file that it has created, even if a link has replaced it', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'new-file-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const at = (name: string): string => join(folder, name)
  await writeFile(at('other'), '', { mode: 0o600 })
  const replace = async (): Promise<Uint8Array> => {
    await rename(at('report'), at('moved'))
    await symlink(at('other'), at('report'))
    return Uint8Array.of(1)
  }
  await writeNewFile(at('report'), replace, 0o644)
  const modeOf = async (name: string): Promise<number> => (await stat(at(name))).mode & 0o777
  expect([await modeOf('moved'), await modeOf('other')]).toEqual([0o644, 0o600])
})
