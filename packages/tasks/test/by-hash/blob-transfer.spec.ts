import { createHash, randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BulkChannel, NodeId } from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { BlobStore } from '../../src/by-hash/blob-store.ts'
import { BlobFetcher, serveBlobs } from '../../src/by-hash/blob-transfer.ts'

/** A blob of this size is charged 20 KiB. */
const SIZE = 4_096
const CHARGE = 20_480
const hashOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
const blob = (name: string): Buffer => Buffer.alloc(SIZE, name)

function createStore(bytesMax = 2 ** 26) {
  const [clock, folder] = [createVirtualClock(), mkdtempSync(join(tmpdir(), 'blobs-'))]
  const store = new BlobStore({ clock, logger: { log: () => {} } }, { folder, bytesMax })
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const add = async (owner: string, ...names: string[]): Promise<void> => {
    for (const name of names) (await store.put(owner, [blob(name)]))[Symbol.dispose]()
  }
  const stored = (names: string): string =>
    names.replaceAll(/./g, (name) => {
      using held = store.hold(hashOf(blob(name)))
      return held ? name : ''
    })
  return { clock, folder, store, add, stored }
}

describe('the store', () => {
  it('evicts the oldest blob of the owner that uses most', async () => {
    const { add, stored } = createStore(6 * CHARGE)
    await add('ann', 'a', 'b')
    await add('bob', 'k', 'l', 'm', 'n')
    await add('cat', 'x', 'y')
    expect(stored('abklmnxy')).toBe('abmnxy')
  })

  it('refuses a blob rather than evict a held one, and frees its room', async () => {
    const { store, add, stored } = createStore(4 * CHARGE)
    using _held = await store.put('ann', [blob('a')])
    await expect(store.put('ann', [blob('b'), Uint8Array.of(1)])).rejects.toMatchObject({
      code: 'ERR_TASKS_QUEUE_FULL',
    })
    await add('ann', 'c')
    expect(stored('abc')).toBe('ac')
  })

  it('stores equal bytes once, and shows them only to their owners', async () => {
    const { store } = createStore()
    using first = await store.put('ann', [blob('a')])
    expect(store.hold(first.hash, 'bob')).toBeUndefined()
    using second = await store.put('bob', [blob('a')])
    expect([second.file, store.hold(first.hash, 'bob')?.file]).toEqual([first.file, first.file])
  })

  it('forgets a blob that nobody has used for an hour, and leaves no file', async () => {
    const { clock, folder, store, add, stored } = createStore()
    using _held = await store.put('ann', [blob('a')])
    await add('ann', 'b')
    await clock.advance(3_600_000)
    expect(stored('ab')).toBe('a')
    await store[Symbol.asyncDispose]()
    expect(existsSync(folder)).toBe(false)
  })
})

describe('a transfer', () => {
  async function createPair(serve = serveBlobs) {
    const [source, { clock, store }] = [createStore().store, createStore()]
    const opened: BulkChannel[] = []
    const open = async (): Promise<BulkChannel> => {
      const sizes = { messageBytesMax: 2 ** 20, bufferBytesMax: 2 ** 24 }
      const { opener, acceptor } = createMemoryChannelPair(sizes)
      serve(source, acceptor).catch(() => {})
      opened.push(opener)
      return opener
    }
    const fetcher = new BlobFetcher({ clock, store, channels: { open } })
    onTestFinished(() => fetcher[Symbol.dispose]())
    const bytes = randomBytes(5_000_001)
    const held = await source.put('ann', [bytes])
    const fetch = (name = {}) =>
      fetcher.fetch({ ...held, ...name }, { from: 'ann' as NodeId, owner: 'bob' })
    return { clock, opened, bytes, held, fetch }
  }

  it('copies a blob once, however many wait for it', async () => {
    const { opened, bytes, fetch } = await createPair()
    for (const { file } of await Promise.all([fetch(), fetch(), fetch()]))
      expect(readFileSync(file).equals(bytes)).toBe(true)
    expect(opened.map((channel) => channel.stats().receivedBytes)).toEqual([bytes.length + 20])
  })

  it('fails for an unknown blob, another size and other bytes', async () => {
    const { bytes, held, fetch } = await createPair()
    await expect(fetch({ hash: hashOf(blob('a')) })).rejects.toThrow('does not have it')
    await expect(fetch({ sizeBytes: bytes.length + 1 })).rejects.toThrow('another size')
    writeFileSync(held.file, bytes.reverse())
    await expect(fetch()).rejects.toThrow('has sent other bytes')
  })

  it('gives up on a silent node', async () => {
    const { clock, opened, fetch } = await createPair(async () => {})
    const failure = fetch().catch(String)
    await vi.waitFor(() => expect(opened).toHaveLength(1))
    await clock.advance(10_000)
    expect(await failure).toContain('no response in 10000 ms')
    await vi.waitFor(() => expect(opened[0]?.state).toBe('closed'))
  })
})
