/** Checks that the generated pages under docs/reference are what the code gives today. */
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'

const root = join(import.meta.dirname, '../../..')

it('the generated references match the code', async ({ signal }) => {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-pages-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  // Another locale, home directory and terminal must give the same pages.
  const env = { ...process.env, LC_ALL: 'sv_SE.UTF-8', HOME: folder, COLUMNS: '40' }
  const args = ['--conditions=@mycelium/source', 'scripts/docs/write.ts', folder]
  await promisify(execFile)(process.execPath, args, { cwd: root, env, signal })

  const names = await readdir(folder)
  expect(names.toSorted()).toEqual([
    'commands.md',
    'errors.md',
    'findings.md',
    'peer-requests.md',
    'settings.md',
  ])
  for (const name of names) {
    const committed = await readFile(join(root, 'docs/reference', name), 'utf8')
    expect
      .soft(committed, `docs/reference/${name} differs from the code. To do: npm run docs`)
      .toBe(await readFile(join(folder, name), 'utf8'))
  }
})
