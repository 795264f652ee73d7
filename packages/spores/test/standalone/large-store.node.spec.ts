/** A store with very many keys that have a TTL, and one that is larger than the default quota. */
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it, vi } from 'vitest'
import { CHANGES_MAX } from '../../src/constants.ts'
import type { Store } from '../../src/index.ts'
import { Kit, put } from '../core/state/state-kit.ts'
import { createStoreKit } from './store-kit.ts'

/** Even the short form has more keys than there may be TTL leases. */
const KEYS = shortOrLong(20_000, 1_000_000)
/** The long form exceeds the 256 MiB that a snapshot of a daemon may have. */
const MEBIBYTES = shortOrLong(70, 270)
const WRITERS = 250
const DAY_MS = 86_400_000
const QUOTA = { quotaBytes: 2 ** 30 }
const SLOW = { timeout: shortOrLong(120_000, 1_800_000) }

async function countKeys(store: Store, prefix: string): Promise<number> {
  let [count, after]: [number, string | undefined] = [0, undefined]
  do {
    const page = await store.list(prefix, { after, limit: 10_000 })
    count += page.items.length
    after = page.next
  } while (after !== undefined)
  return count
}

it(`holds ${KEYS} keys with a TTL over a restart, while others expire`, SLOW, async () => {
  const kit = await createStoreKit(1)
  const before = await kit.open(0, QUOTA)
  await before.ready()
  const write = async (_: unknown, first: number): Promise<void> => {
    for (let at = first; at < KEYS; at += WRITERS) {
      await before.put(`logins/${at}`, 'ada', { ttlMs: DAY_MS + at })
      if (at % 20 === 0) await before.increment(`hits/${at}`, { ttlMs: 1_000 })
    }
  }
  await Promise.all(Array.from({ length: WRITERS }, write))
  await before.close()
  const store = await kit.open(0)
  await store.ready()
  await vi.waitFor(async () => expect(await countKeys(store, 'hits/')).toBe(0), SLOW)
  expect(await countKeys(store, 'logins/')).toBe(KEYS)
})

it(`deletes ${KEYS} keys that are due at once, in revisions that a watch can carry`, SLOW, () => {
  const sizes: number[] = []
  const kit = new Kit({ ...QUOTA, revised: ({ changes }) => sizes.push(changes.length) })
  kit.apply({ type: 'open-extensions' })
  for (let first = 0; first < KEYS; first += 100) {
    const success = Array.from({ length: 100 }, (_, at) => put(`logins/${first + at}`))
    kit.ask({ type: 'timed-transact', transaction: { compare: [], success }, ttlMs: 5, atMs: 0 })
  }
  kit.state.restore(Buffer.concat([...kit.state.capture()]))
  kit.apply({ type: 'expire', atMs: 4 })
  expect(kit.state.stats().items).toBe(KEYS)
  for (let count = 0; count < KEYS / 1_000; count++) kit.apply({ type: 'expire', atMs: 5 })
  expect(kit.state.stats().items).toBe(0)
  expect(Math.max(...sizes)).toBeLessThan(CHANGES_MAX)
})

it(`sends ${MEBIBYTES} MiB to a new member, which starts again from them`, SLOW, async () => {
  const kit = await createStoreKit(2)
  const alone = await kit.open(0, { ...QUOTA, members: kit.members.slice(0, 1) })
  await alone.ready()
  for (let at = 0; at < MEBIBYTES; at++)
    await alone.put(`v/${at}`, new Uint8Array(2 ** 20).fill(at))
  const last = `v/${MEBIBYTES - 1}`
  const revision = await alone.put('end', '')
  await alone.close()

  const first = await kit.open(0)
  const untilCopied = (store: Store): Promise<void> =>
    vi.waitFor(() => expect(store.status().view?.revision).toBeGreaterThanOrEqual(revision), SLOW)
  const joined = await kit.open(1)
  await untilCopied(joined)
  await Promise.all([joined.close(), first.close()])
  const again = await kit.open(1)
  await untilCopied(again)
  const found = await again.state.get(last, { consistency: 'stale' })
  expect([found?.value.length, found?.value.at(-1)]).toEqual([2 ** 20, (MEBIBYTES - 1) % 256])
})
