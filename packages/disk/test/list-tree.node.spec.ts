import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { listTree } from '../src/index.ts'

it('lists parents first, and a symlink without what it leads to', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'list-tree-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const tree = join(folder, 'tree')
  await mkdir(join(tree, 'a/b'), { recursive: true })
  await writeFile(join(folder, 'outside'), '')
  await symlink(folder, join(tree, 'a/b/link'))
  const paths = (await listTree(tree)).map((one) => relative(tree, join(one.parentPath, one.name)))
  expect(paths).toEqual(['a', 'a/b', 'a/b/link'])
})
