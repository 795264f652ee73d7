import {
  chmod,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  truncate,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type ImageStore, type KernelSource, openImageStore } from '../../src/index.ts'

let home: string
let folder: string
let store: ImageStore
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'images-'))
  folder = join(home, 'store')
  store = await openImageStore({ folder, quotaBytes: 20 })
})
afterEach(async () => {
  await store.stop()
  await rm(home, { recursive: true })
})

/** Writes a kernel of 7 bytes and an initrd. */
async function source(initrd: string): Promise<KernelSource> {
  const [kernelPath, initrdPath] = [join(home, 'kernel'), join(home, 'initrd')]
  await writeFile(kernelPath, 'kernel\n')
  await writeFile(initrdPath, initrd)
  return { format: 'kernel', kernelPath, initrdPath, kernelArguments: 'quiet' }
}

const files = (): Promise<string[]> => readdir(join(folder, 'files'))

test('an imported image persists when the store is reopened', async () => {
  const info = await store.importImage('one', await source('first'))
  expect(info).toMatchObject({ name: 'one', bytes: 12, hasDisk: false })
  await store.stop()
  await store.stop()
  store = await openImageStore({ folder })
  expect(store.listImages()).toEqual([info])
  const image = await store.openImage('one')
  expect(await readFile(image.kernelPath, 'utf8')).toBe('kernel\n')
  expect(await readFile(image.initrdPath, 'utf8')).toBe('first')
  expect(image).toMatchObject({ kernelArguments: 'quiet' })
  expect((await stat(image.kernelPath)).mode & 0o777).toBe(0o444)
})

test('images share identical files, which are deleted with the last image', async () => {
  await store.importImage('one', await source('first'))
  await store.importImage('two', await source('second'))
  expect(await files()).toHaveLength(3)
  await store.removeImage('one')
  expect(await files()).toHaveLength(2)
  await expect(store.openImage('one')).rejects.toMatchObject({ code: 'ERR_IMAGES_MISSING' })
  await expect(store.removeImage('one')).rejects.toMatchObject({ code: 'ERR_IMAGES_MISSING' })
  await store.openImage('two')
  await store.removeImage('two')
  expect(await files()).toEqual([])
})

test('accepts imports up to the quota, and rejects one byte more', async () => {
  await store.importImage('one', await source('1234567'))
  await expect(store.importImage('two', await source('7654321'))).rejects.toMatchObject({
    ...{ code: 'ERR_IMAGES_FULL', neededBytes: 7, freeBytes: 6 },
  })
  await store.importImage('two', await source('654321'))
  expect(store.listImages().map(({ name }) => name)).toEqual(['one', 'two'])
})

test('concurrent imports are serialized, and a name can be used only once', async () => {
  const kernel = await source('first')
  const results = await Promise.allSettled([1, 2].map(() => store.importImage('one', kernel)))
  expect(results).toMatchObject([
    { status: 'fulfilled' },
    { status: 'rejected', reason: { code: 'ERR_IMAGES_EXISTS' } },
  ])
  const signal = AbortSignal.abort(new Error('enough'))
  await expect(store.importImage('two', kernel, { signal })).rejects.toThrow('enough')
})

test.each(['', '../up', 'a/b', '-f', 'x'.repeat(65)])('rejects the name %j', async (name) => {
  await expect(store.importImage(name, await source('first'))).rejects.toThrow(/^name must be/)
})

test('the store is locked while open, and rejects calls once closed', async () => {
  await expect(openImageStore({ folder })).rejects.toMatchObject({ code: 'ERR_IMAGES_LOCKED' })
  await store.stop()
  for (const use of [store.openImage('one'), store.removeImage('one')]) {
    await expect(use).rejects.toMatchObject({ code: 'ERR_IMAGES_CLOSED' })
  }
  await expect(openImageStore({ folder, quotaBytes: 0 })).rejects.toThrow(/^quotaBytes must be/)
})

test('cleans up after a crash, and reports damaged files', async () => {
  await store.importImage('one', await source('first'))
  const { kernelPath, initrdPath } = await store.openImage('one')
  await store.stop()
  await mkdir(join(folder, 'work', 'import-crashed'))
  await writeFile(join(folder, 'files', 'a'.repeat(64)), 'no image has it')
  store = await openImageStore({ folder })
  expect(await readdir(join(folder, 'work'))).toEqual([])
  expect(await files()).toHaveLength(2)
  await chmod(initrdPath, 0o600) // Stored files are read-only, which only root may ignore.
  await truncate(initrdPath, 1)
  const damaged = { code: 'ERR_IMAGES_DAMAGED', path: initrdPath }
  await expect(store.openImage('one')).rejects.toMatchObject(damaged)
  await rm(kernelPath)
  await expect(store.openImage('one')).rejects.toMatchObject({ path: kernelPath })
  await store.stop()
  await writeFile(join(folder, 'manifest.json'), '{}')
  const unreadable = { code: 'ERR_IMAGES_DAMAGED', path: join(folder, 'manifest.json') }
  await expect(openImageStore({ folder })).rejects.toMatchObject(unreadable)
})
