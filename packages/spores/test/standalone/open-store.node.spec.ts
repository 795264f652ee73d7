import { readdir } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import { once } from 'node:events'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createFencedWrites } from '../../src/calls/fenced-writes.ts'
import { foundGroup, openStore, type Store } from '../../src/index.ts'
import { parseAddress } from '../../src/standalone/store-config.ts'
import { PATIENT } from '../node-kit.ts'
import { createStoreKit, SECRET, untilStatus } from './store-kit.ts'

const OTHER_SECRET = [...SECRET].toReversed().join('')

describe('a store of three', { timeout: 180_000 }, () => {
  it('acknowledges nothing that the loss of the founder would take', async () => {
    const kit = await createStoreKit(3)
    const [a, b] = [await kit.open(0), await kit.open(1)]
    await untilStatus(a, `not founded yet: ${kit.members[2]} cannot be reached`)
    const c = await kit.open(2)
    await a.ready()
    await a.put('key', 'value')
    const epoch = await a.lock('lock', (lock) => lock.epoch)
    const { group } = a.status()
    await a.close()
    await kit.wipe(0)
    await b.ready()
    expect(await b.get('key')).toBe('value')

    const again = await kit.open(0)
    await again.ready({ voters: 3 })
    expect(again.status().group).toBe(group)
    await b.close()
    await c.ready()
    expect(await again.get('key')).toBe('value')
    expect(await again.lock('lock', (lock) => lock.epoch)).toBeGreaterThan(epoch)
  })

  it('is not founded again while a member with data is away, nor led by a wiped one', async () => {
    const kit = await createStoreKit(3)
    const stores = await Promise.all([0, 1, 2].map((index) => kit.open(index)))
    await Promise.all(stores.map((store) => store.ready({ voters: 3 })))
    const group = stores[0]?.status().group
    await Promise.all(stores.map((store) => store.close()))
    await Promise.all([kit.wipe(0), kit.wipe(1)])
    const [a, b] = [await kit.open(0), await kit.open(1)]
    await vi.waitFor(() => expect(a.peers()).toEqual([b.self]), PATIENT)
    await untilStatus(a, `not founded yet: ${kit.members[2]} cannot be reached`)
    const c = await kit.open(2)
    await vi.waitFor(
      () => expect([a, b].map((one) => one.status().group)).toEqual([group, group]),
      PATIENT,
    )
    // The two have new Raft ids, so they are no majority with the third.
    await expect(c.put('key', 'value')).rejects.toMatchObject({ code: 'ERR_KV_UNAVAILABLE' })
  })

  it('grows from a store of one', async () => {
    const kit = await createStoreKit(3)
    const alone = await kit.open(2, { members: kit.members.slice(2) })
    await alone.ready()
    await alone.put('key', 'value')
    await alone.close()
    const [a] = await Promise.all([kit.open(0), kit.open(1), kit.open(2)])
    await a.ready({ voters: 3 })
    expect(await a.get('key')).toBe('value')
  })
})

describe('a member', { timeout: 120_000 }, () => {
  it('with another secret is refused, and both sides say so', async () => {
    const kit = await createStoreKit(2)
    const [a, b] = [await kit.open(0), await kit.open(1, { secret: OTHER_SECRET })]
    await untilStatus(a, `${b.self} has another secret`)
    await untilStatus(b, `${a.self} has another secret`)
    expect([a.peers(), b.peers()]).toEqual([[], []])
    expect(await readdir(kit.optionsOf(0).directory)).not.toContain('state')
  })

  it('that follows says that another voter is down', async () => {
    const kit = await createStoreKit(3)
    const stores = await Promise.all([0, 1, 2].map((index) => kit.open(index)))
    await Promise.all(stores.map((store) => store.ready()))
    const [one, other] = stores.filter((store) => !store.status().isLeader) as [Store, Store]
    await untilStatus(one, '3 voters, tolerates 1 failure')
    await other.close()
    await untilStatus(one, '3 voters, 1 unreachable, tolerates 0 more failures')
  })

  it('reports a replica that a node without an address has founded', async () => {
    const kit = await createStoreKit(1)
    const folder = join(kit.optionsOf(0).directory, 'state')
    await foundGroup({}, { folder, self: 'other' as NodeId })
    const foreign = { code: 'ERR_SPORES_FOREIGN_DIRECTORY', owner: 'other' }
    await expect((await kit.open(0)).ready()).rejects.toMatchObject(foreign)
  })

  it('cannot be counted twice through a port that forwards to it', async () => {
    const kit = await createStoreKit(3)
    const [, second = '', third = ''] = kit.members
    const forwarder = createServer((near) => {
      const far = connect(parseAddress('second', second))
      for (const socket of [near, far]) socket.on('error', () => socket.destroy())
      near.pipe(far).pipe(near)
    })
    await once(forwarder.listen(parseAddress('third', third)), 'listening')
    onTestFinished(() => void forwarder.close())
    const [b, a] = [await kit.open(1), await kit.open(0)]
    await untilStatus(a, `${third} has another secret, or another address`)
    await vi.waitFor(() => expect(a.peers()).toEqual([b.self]), PATIENT)
  })

  it('founds nothing with one that lists other members', async () => {
    const kit = await createStoreKit(3)
    const a = await kit.open(0, { members: kit.members.slice(0, 2) })
    const b = await kit.open(1)
    await untilStatus(a, `${b.self} lists other members`)
  })

  it('refuses a directory that is in use or belongs to another, and a port in use', async () => {
    const kit = await createStoreKit(2)
    const [own, other] = [kit.members.slice(0, 1), kit.members.slice(1)]
    const a = await kit.open(0, { members: own })
    await a.ready()
    const { directory } = kit.optionsOf(0)
    await expect(kit.open(0)).rejects.toMatchObject({ code: 'ERR_SPORES_IN_USE' })
    await expect(kit.open(1, { listen: a.self })).rejects.toMatchObject({ code: 'EADDRINUSE' })
    await a.close()
    await expect(kit.open(1, { directory, members: other })).rejects.toMatchObject({
      code: 'ERR_SPORES_FOREIGN_DIRECTORY',
      owner: a.self,
    })
    await (await kit.open(0, { members: own })).ready()
    await (await kit.open(1, { members: other })).ready()
  })

  it.each([
    [{ secret: undefined }, /^secret must be a string, got undefined/],
    [{ secret: SECRET.slice(1) }, /^secret must have at least 32 characters/],
    [{ secret: 'secret'.repeat(8) }, /8 of them different, got 48 and 5/],
    [{ members: [] }, /^members.length must be/],
    [{ members: ['a:1', 'a:1'] }, /^members must differ/],
    [{ members: ['0.0.0.0:1'] }, /^members must be addresses that others can dial/],
    [{ members: ['a:65536'] }, /^members\[0\] must be HOST:PORT/],
    [{ listen: '127.0.0.1:0' }, /^listen must be the only one of members/],
    [{ witness: 'file:///mnt' as never }, /^witness must/],
    [{ address: 'a:1' }, /^address must be one of the members/],
    [{ folder: 'x' }, /^folder is not an option of openStore/],
  ])('is not opened with %o', async (options, message) => {
    const kit = await createStoreKit(1)
    const error: unknown = await openStore({ ...kit.optionsOf(0), ...options }).catch(
      (e: unknown) => e,
    )
    expect(String((error as Error).message)).toMatch(message)
    await expect(readdir(kit.optionsOf(0).directory)).rejects.toMatchObject({ code: 'ENOENT' })
  })
})

describe('a store of one', { timeout: 120_000 }, () => {
  async function opened(): Promise<Store> {
    const store = await (await createStoreKit(1)).open(0)
    await store.ready()
    return store
  }

  it('yields the present keys and then the changes, without its own keys', async () => {
    const store = await opened()
    await store.lock('lock', () => store.put('a', '1'))
    const seen: unknown[] = []
    for await (const { key, value } of store.watch('')) {
      if (seen.push([key, value]) === 3) break
      await store.lock<unknown>('lock', () =>
        key === 'a' ? store.put('b', '2') : store.delete('a'),
      )
    }
    expect(seen).toEqual([
      ['a', '1'],
      ['b', '2'],
      ['a', undefined],
    ])
  })

  it('picks a free port for the port 0, and keeps it with its directory', async () => {
    const kit = await createStoreKit(1)
    const options = { listen: '127.0.0.1:0', members: ['127.0.0.1:0'] }
    const [first, other] = [await kit.open(0, options), await kit.open(1, options)]
    expect(first.self).not.toBe(other.self)
    const client = await kit.connect(first, { members: first.members })
    await client.put('k', 'kept')
    await first.close()
    expect((await kit.open(0, options)).self).toBe(first.self)
    expect(await client.get('k')).toBe('kept')
  })

  it('refuses a lock that would replace the record of a volume or a memory', async () => {
    const store = await opened()
    await expect(store.lock('volume/web', () => {})).rejects.toThrow(/not begin with volume\//)
    await expect(store.lead('ram/counters', () => {})).rejects.toThrow(/not begin with ram\//)
    const blind = { ttlMs: 1_000, record: new Uint8Array() }
    await expect(store.leases.acquire('volume/web', blind)).rejects.toThrow(/not begin with vol/)
  })

  it('refuses the fenced write of a former holder that has noticed nothing', async () => {
    const store = await opened()
    const first = await store.leases.acquire('lock', { ttlMs: 60_000, record: new Uint8Array() })
    const unaware = { epoch: first.epoch, signal: new AbortController().signal }
    const fenced = createFencedWrites(store.state, 'lock', unaware)
    await fenced.put('key', 'first')
    await first.update(Uint8Array.of(1))
    await fenced.put('key', 'still first')
    const unmet = { compare: [{ key: 'key', modRevision: 0n }], success: [] }
    expect(await fenced.transact(unmet)).toMatchObject({ succeeded: false })
    await first.release()
    await store.lock('lock', async (second) => {
      await second.fenced.put('key', 'second')
      await expect(fenced.put('key', 'late')).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
      await expect(fenced.delete('key')).rejects.toMatchObject({ code: 'ERR_LEASE_LOST' })
    })
    expect(await store.get('key')).toBe('second')
  })

  it('campaigns again after a lost lock, but not after an error of the work', async () => {
    const store = await opened()
    const epochs: bigint[] = []
    const leading = store.lead(
      'lock',
      ({ epoch }) => {
        if (epochs.push(epoch) === 2) throw new Error('the work failed')
        // A blocked event loop renews nothing.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_100)
      },
      { ttlMs: 1_000 },
    )
    await expect(leading).rejects.toThrow('the work failed')
    expect(epochs[1]).toBeGreaterThan(epochs[0] ?? 0n)
  })

  it('ends its leader and its waiting candidate when it closes', async () => {
    const store = await opened()
    const leads = Promise.withResolvers<void>()
    const work = ({ signal }: { signal: AbortSignal }): Promise<unknown> => {
      leads.resolve()
      return once(signal, 'abort')
    }
    const both = Promise.allSettled([store.lead('lock', work), store.lead('lock', work)])
    await leads.promise
    await store.close()
    const closed = { reason: { code: expect.stringMatching(/_CLOSED$/) as string } }
    expect(await both).toMatchObject([closed, closed])
  })
})
