import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ImageSource, openImageStore } from '@mycelium/images'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { incomingFolder } from '../../../src/component/folders.ts'
import { type ImageRef, ImageManager } from '../../../src/component/images/image-manager.ts'
import { ImageJobs } from '../../../src/component/images/image-jobs.ts'

const [HERE, THERE, AWAY, LIAR] = ['here', 'there', 'away', 'liar'] as NodeId[] as [
  ...[NodeId, NodeId, NodeId, NodeId],
]
const KERNEL = 'the kernel'
const INITRD = 'what it starts'
const { signal } = new AbortController()

let home: string
let network: MemoryNetwork
let ends: AsyncDisposableStack
beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'images-part-'))
  network = new MemoryNetwork()
  network.away.add(AWAY)
  ends = new AsyncDisposableStack()
})
afterEach(async () => {
  await ends.disposeAsync()
  await rm(home, { recursive: true })
})

function startPart(node: NodeId): ImageManager {
  const logger = { log: () => {} }
  const deps = { channels: network.provider(node), logger, making: new ImageJobs(logger) }
  const part = ends.use(
    new ImageManager({ ...peerDepsOf(), ...deps }, { dataFolder: join(home, node) }),
  )
  part.start()
  return part
}

/** Imports an image into the store that a node's image manager uses. */
async function importAt(node: NodeId, disk?: Uint8Array): Promise<ImageRef> {
  const [kernelPath, initrdPath] = [join(home, 'kernel'), join(home, 'initrd')]
  await writeFile(kernelPath, KERNEL)
  await writeFile(initrdPath, INITRD)
  const store = await openImageStore({ folder: join(home, node, 'images') })
  const kernel = { kernelPath, initrdPath, kernelArguments: 'quiet' }
  const diskPath = join(home, 'disk')
  if (disk) await writeFile(diskPath, disk)
  const source: ImageSource = disk
    ? { format: 'raw', diskPath, kernel }
    : { format: 'kernel', ...kernel }
  const { digest } = await store.importImage('mine', source)
  await store.stop()
  return { name: 'mine', digest }
}

/** Runs a Byzantine node that sends `messages` in response to any request. */
async function lie(messages: readonly string[]): Promise<void> {
  const tell = async (channel: BulkChannel): Promise<void> => {
    for (const message of messages) await channel.send(Buffer.from(message))
    await channel.close()
  }
  for await (const channel of network.provider(LIAR).accept('image/1/')) {
    tell(channel).catch(() => {}) // The other side may close early.
  }
}

describe('an image', () => {
  it('is imported from a kernel and an initrd, leaving no temporary files', async () => {
    const part = startPart(HERE)
    const folder = incomingFolder(join(home, HERE))
    await mkdir(folder, { recursive: true })
    const come = async (): Promise<void> => {
      await writeFile(join(folder, 'one'), KERNEL)
      await writeFile(join(folder, 'two'), INITRD)
    }
    await come()
    const kernel = { file: 'one', format: 'kernel', kernelArguments: 'quiet' } as const
    const { name, digest } = await part.import('mine', { ...kernel, initrdFile: 'two' })
    expect({ name, digest }).toEqual(await importAt(THERE))
    expect(await readdir(folder)).toEqual([])
    await come()
    await expect(part.import('other', kernel)).rejects.toMatchObject({ code: 'ERR_NODE_USAGE' })
  })

  it('is found by name, and a lookup creates no image', async () => {
    const image = await importAt(HERE)
    const part = startPart(HERE)
    expect(await part.find('mine')).toEqual({
      ref: image,
      memoryMebibytesMin: 0,
      kernelArguments: 'quiet',
    })
    const refusal = {
      code: 'ERR_NODE_USAGE',
      message: 'there is no image constructor; there are redis, postgres, mine',
    }
    await expect(part.find('constructor')).rejects.toMatchObject(refusal)
    await expect(part.findMade('constructor')).rejects.toMatchObject(refusal)
    expect(await part.findMade('mine')).toMatchObject({ memoryMebibytesMin: 0 })
    expect(await part.findMade('redis')).toBeUndefined()
    // No new image was created.
    expect((await part.list()).map(({ name }) => name)).toEqual(['mine'])
  })

  it('is fetched once, from the first node that has it', async () => {
    const image = await importAt(THERE)
    startPart(THERE)
    startPart(LIAR)
    const part = startPart(HERE)
    const nodes = [AWAY, LIAR, THERE]
    const { kernelPath, initrdPath, kernelArguments } = await part.ensure(image, nodes, { signal })
    const texts = await Promise.all([kernelPath, initrdPath].map((path) => readFile(path, 'utf8')))
    expect([...texts, kernelArguments]).toEqual([KERNEL, INITRD, 'quiet'])
    const { length } = network.opened
    await part.ensure(image, nodes, { signal })
    expect(network.opened).toHaveLength(length)
  })

  it('is fetched with its disk, which stays sparse', async () => {
    const disk = Buffer.alloc(40 * 2 ** 20 + 4_096)
    disk.write('first', 0)
    disk.write('last', disk.length - 4)
    const image = await importAt(THERE, disk)
    startPart(THERE)
    const part = startPart(HERE)
    const { diskPath = '' } = await part.ensure(image, [THERE], { signal })
    expect(disk.equals(await readFile(diskPath))).toBe(true)
    expect((await stat(diskPath)).blocks * 512).toBeLessThan(4 * 2 ** 20)
    expect(await part.find(`network-${image.digest.slice(0, 32)}`)).toMatchObject({
      diskBytes: disk.length,
    })
  })

  it.each(['', 'files'])('is fetched again whenever images/%s is removed', async (path) => {
    const image = await importAt(THERE)
    await importAt(HERE)
    startPart(THERE)
    const part = startPart(HERE)
    for (let times = 0; times < 2; times++) {
      expect(await part.has(image)).toBe(true)
      await rm(join(home, HERE, 'images', path), { recursive: true })
      expect(await part.has(image)).toBe(false)
      const { kernelPath } = await part.ensure(image, [THERE], { signal })
      expect(await readFile(kernelPath, 'utf8')).toBe(KERNEL)
    }
  })

  it('is delivered to all concurrent callers', async () => {
    const image = await importAt(THERE)
    startPart(THERE)
    const part = startPart(HERE)
    const both = [1, 2].map(async () => await part.ensure(image, [THERE], { signal }))
    const [one, other] = await Promise.all(both)
    expect(one).toEqual(other)
  })

  const headWith = (diskBytes?: number): string =>
    JSON.stringify({
      ...{ kernelArguments: 'quiet', diskBytes },
      ...{ kernelBytes: KERNEL.length, initrdBytes: INITRD.length },
    })
  const head = headWith()
  const pieceAt = (offset: number): string => `${'\0'.repeat(7)}${String.fromCharCode(offset)}disk`
  it.each([
    ['is another one', [head, KERNEL, INITRD.toUpperCase()]],
    ['is too short', [head, KERNEL, INITRD.slice(1)]],
    ['is too long', [head, `${KERNEL}${INITRD}`]],
    ['has no head', [KERNEL, INITRD]],
    ['has no end', [JSON.stringify({ kernelArguments: '', kernelBytes: 2 ** 40, initrdBytes: 1 })]],
    ['has more than its disk', [headWith(100), KERNEL, INITRD, pieceAt(97)]],
    ['has a disk that goes back', [headWith(100), KERNEL, INITRD, pieceAt(9), pieceAt(0)]],
    ['is not there', []],
  ])('that %s is refused, and leaves nothing behind', async (_, messages) => {
    const image = await importAt(THERE)
    void lie(messages)
    const part = startPart(HERE)
    await expect(part.ensure(image, [LIAR], { signal })).rejects.toMatchObject({
      code: 'ERR_NODE_NOT_READY',
    })
    const folder = join(home, HERE, 'images')
    expect((await readdir(folder)).filter((name) => name.startsWith('fetched-'))).toEqual([])
    expect(await readdir(join(folder, 'files'))).toEqual([])
    startPart(THERE)
    await part.ensure(image, [LIAR, THERE], { signal })
  })
})

it('refuses the plan of a project on a machine that has neither its system nor apt', async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  vi.stubEnv('XDG_CACHE_HOME', home)
  vi.stubEnv('PATH', home)
  await expect(startPart(HERE).findMade('compose', { systemDisk: true })).rejects.toMatchObject({
    code: 'ERR_NODE_NOT_READY',
    message: expect.stringMatching(/apt-get is missing. To do: use a machine with/) as string,
  })
})

it('knows when it got an image, once its store is open', async () => {
  const image = await importAt(HERE)
  const part = startPart(HERE)
  expect(part.importedAt(image)).toBeUndefined()
  expect([(await part.list())[0]?.importedAt]).toEqual([part.importedAt(image)])
})
