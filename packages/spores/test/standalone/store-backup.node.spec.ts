import { readFile, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import type { Store } from '../../src/index.ts'
import { PATIENT } from '../node-kit.ts'
import { createStoreKit, type StoreKit, untilStatus } from './store-kit.ts'

const WRITERS = 4
const ACCOUNTS = 64
/** Large enough that a backup has many parts, between which the writers run. */
const PADDING = ' '.repeat(32_768)

async function openAll(kit: StoreKit): Promise<[Store, Store, Store]> {
  const stores = await Promise.all(kit.members.map((_, index) => kit.open(index)))
  await Promise.all(stores.map((store) => store.ready()))
  return stores as [Store, Store, Store]
}

function fileOf(kit: StoreKit): string {
  return join(kit.optionsOf(0).directory, '..', 'backup')
}

/** Overwrites the accounts in turn, and records each acknowledged write under its revision. */
async function write(store: Store, log: Map<bigint, number>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const number = Math.floor(Math.random() * 2 ** 30)
    log.set(await store.put(`account/${number % ACCOUNTS}`, number + PADDING), number)
  }
}

describe('a running store', { timeout: 240_000 }, () => {
  it('is backed up during writes, and restored to exactly that revision', async () => {
    const kit = await createStoreKit(3)
    const [a, b, c] = await openAll(kit)
    const [log, done] = [new Map<bigint, number>(), new AbortController()]
    const writers = Array.from({ length: WRITERS }, () => write(a, log, done.signal))
    await vi.waitUntil(() => log.size > 2 * ACCOUNTS, PATIENT)
    const acknowledged = await a.put('before', 'the backup')
    const revision = await b.backup(fileOf(kit))
    const later = log.size + ACCOUNTS
    await vi.waitUntil(() => log.size > later, PATIENT)
    done.abort()
    await Promise.all(writers)
    expect(revision).toBeGreaterThanOrEqual(acknowledged)
    expect((await stat(fileOf(kit))).mode & 0o777).toBe(0o600)

    expect(await c.restore(fileOf(kit))).toBe(revision)
    const saved = [...log].filter(([at]) => at <= revision).sort(([x], [y]) => Number(x - y))
    const expected = new Map(saved.map(([, number]) => [number % ACCOUNTS, String(number)]))
    for (let account = 0; account < ACCOUNTS; account++) {
      expect((await a.get(`account/${account}`))?.trim()).toBe(expected.get(account))
    }
    expect(await a.put('after', 'the restore')).toBeGreaterThan(revision)
    await untilStatus(b, 'ready() waits: after a restore, no lock is granted for 60 s')
    await c.close()
    expect(await b.get('after')).toBe('the restore')
  })

  it('is restored into a new store, which refuses a damaged backup and keeps working', async () => {
    const [old, kit] = [await createStoreKit(1), await createStoreKit(1)]
    const [[source], [store]] = [await openAll(old), await openAll(kit)]
    await source.put('key', 'saved', { ttlMs: 3_600_000 })
    await source.backup(fileOf(old))
    await writeFile(fileOf(kit), (await readFile(fileOf(old))).subarray(0, -1))
    await store.put('key', 'own')
    const damaged = { code: 'ERR_SPORES_BACKUP_DAMAGED' }
    await expect(store.restore(fileOf(kit))).rejects.toMatchObject(damaged)
    expect(await store.get('key')).toBe('own')
    const watch = store.watch('key')[Symbol.asyncIterator]()
    await watch.next()
    const ended = expect(watch.next()).rejects.toMatchObject({ code: 'ERR_KV_COMPACTED' })
    await store.restore(fileOf(old))
    await ended
    expect(await store.get('key')).toBe('saved')
    expect(await store.increment('count')).toBe(1)
  })

  it('is restored while a library holds ready() back, which then resolves', async () => {
    const kit = await createStoreKit(1)
    const [store] = await openAll(kit)
    // The log of the restored store is shorter than this one.
    for (let count = 0; count < 200; count++) await store.put('key', 'value')
    await store.backup(fileOf(kit))
    const hold = store.changes.hold(() => 'a volume')
    const ready = store.ready()
    await untilStatus(store, 'a volume')
    await store.restore(fileOf(kit))
    hold[Symbol.dispose]()
    await ready
    expect(await store.get('key')).toBe('value')
  })

  it('names the member for which its writes wait after a restore', async () => {
    const kit = await createStoreKit(3)
    const [a, b, c] = await openAll(kit)
    await a.backup(fileOf(kit))
    await c.close()
    await a.restore(fileOf(kit))
    const lack = `writes fail until the store has 3 voters, and it waits for ${c.self};`
    for (const store of [a, b]) await untilStatus(store, `1 voter, tolerates 0 failures; ${lack}`)
    await kit.open(2)
    await a.put('key', 'value')
    await vi.waitFor(() => expect(a.status().message).not.toContain('writes fail'), PATIENT)
  })

  it('recovers from its last replica', async () => {
    const kit = await createStoreKit(3)
    const stores = await openAll(kit)
    const index = stores.findIndex((store) => store.status().isLeader)
    const survivor = stores[index] as Store
    await survivor.put('key', 'value')
    for (const lost of [0, 1, 2].filter((one) => one !== index)) {
      await stores[lost]?.close()
      await kit.wipe(lost)
    }
    const others = [0, 1, 2].filter((one) => one !== index).map((one) => kit.open(one))
    const [other] = await Promise.all(others)
    await vi.waitUntil(() => survivor.peers().length === 2, PATIENT)
    await survivor.recover()
    await other?.put('other', 'value')
    expect(await other?.get('key')).toBe('value')
  })
})
