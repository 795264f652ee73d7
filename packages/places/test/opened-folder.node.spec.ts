/** Tests a witness directory behind the cache of an NFS client. */
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { FileProcess } from '../src/folder/file-process.ts'
import { OpenedFolder } from '../src/folder/opened-folder.ts'
import { openPlace } from '../src/index.ts'
import { scratch } from '@mycelium/test-support/server-process'

const data = Uint8Array.of(1)
const stack = new AsyncDisposableStack()
afterAll(() => stack.disposeAsync())

/** Simulates an NFS client's cache: a missing name stays missing until its directory is opened. */
class CachingFiles extends FileProcess {
  readonly #folders = new Map<string, string>()
  readonly #missing = new Set<string>()

  override call: FileProcess['call'] = async (name, ...args) => {
    if (typeof args[0] !== 'string') return super.call(name, ...args)
    const path = args[0].replace(/^\/proc\/self\/fd\/(\d+)/, (_, fd) => this.#folders.get(fd)!)
    let above = '/'
    for (const part of path.split('/').slice(1)) {
      if (!readdirSync(above).includes(part)) this.#missing.add(join(above, part))
      above = join(above, part)
      if (this.#missing.has(above)) throw Object.assign(new Error(path), { code: 'ENOENT' })
    }
    const result = await super.call(name, ...args)
    if (name !== 'open') return result
    this.#folders.set(JSON.stringify(result), path)
    for (const missing of this.#missing)
      if (dirname(missing) === path) this.#missing.delete(missing)
    return result
  }
}

it.each(['2', 'votes/2', 'votes/next/2'])('finds %s despite a cached miss', async (path) => {
  const folder = scratch(stack)
  const files = new CachingFiles()
  stack.defer(() => files.kill())
  const find = () => OpenedFolder.during(files, folder, (root) => root.find(path))
  await using other = openPlace(folder)
  await other.create('votes/1', data)
  expect(await find()).toBeUndefined()
  await other.create(path, data)
  expect(await find()).toEqual(Buffer.from(data))
})

it('removes a directory only when it is empty', async () => {
  const folder = scratch(stack)
  await using place = openPlace(folder)
  await place.create('votes/1', data)
  await expect(place.remove('votes')).rejects.toThrow('ENOTEMPTY')
  for (const path of ['votes/1', 'votes', 'votes/1']) await place.remove(path)
  expect(readdirSync(folder)).toEqual([])
})
