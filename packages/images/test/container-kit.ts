/** A sample container image, and helpers that unpack archives for the tests. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { walkTree } from '../src/core/file-tree.ts'
import { openBuildContext, type GuestImageInit } from '../src/guest/build-context.ts'
import { readContainer } from '../src/import/container.ts'
import type { ContainerInit } from './archive-kit.ts'

/** A sample image whose layers yield {@link SHOP_FILES} only when applied in order. */
export const SHOP: ContainerInit = {
  layers: [
    [
      { path: 'run', content: 'old' },
      { path: 'data', content: 'kept' },
    ],
    [{ path: 'run', content: 'new' }],
  ],
  config: { Cmd: ['/run'] },
}
export const SHOP_FILES = { run: 'new', data: 'kept' } as const

/** Creates a temporary directory that is removed when the test ends. */
export async function newFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'images-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  return folder
}

/** Returns the file contents that a guest built from this archive would have, by path. */
export async function filesIn(
  archivePath: string,
  init: GuestImageInit = {},
): Promise<Record<string, string>> {
  await using build = await openBuildContext(init)
  const place = { folder: await newFolder(), freeBytes: 2 ** 24, build }
  const { root, pathOf } = await readContainer(archivePath, place)
  const files: Record<string, string> = {}
  for (const { path, node } of walkTree(root)) {
    if (node.type === 'file') files[path] = await readFile(pathOf(node.content), 'utf8')
  }
  return files
}
