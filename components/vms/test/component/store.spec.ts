import type { Quota } from '@mycelium/component/core'
import { NAMESPACES_PREFIX, namespaceStore } from '@mycelium/component/records'
import { VMS_MAX } from '@mycelium/gateway'
import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import type { KeyValueState, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { createMemoryKeyValueStates, type MemoryKeyValueStates } from '@mycelium/interface/testing'
import { LAN_MACS_PREFIX, VMS_PREFIX } from '@mycelium/lan/core'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { readRecord, signRecord } from '@mycelium/spores'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { encodeDefinition, type VmDefinition } from '../../src/component/definition.ts'
import { VmStore } from '../../src/component/store.ts'
import { someVm } from '../some-vm.ts'

const crypto = createCrypto()
const [one, other] = [1, 2].map((number) => createSigner(new Uint8Array(32).fill(number))) as [
  ReturnType<typeof createSigner>,
  ReturnType<typeof createSigner>,
]
const network = networkIdOf(crypto, one.publicKey)
const db = someVm()

let clock: VirtualClock
let group: MemoryKeyValueStates
let ends: AsyncDisposableStack
let warnings: string[]
let here: VmStore
let there: VmStore

beforeEach(async () => {
  clock = createVirtualClock()
  group = createMemoryKeyValueStates({ clock })
  ends = new AsyncDisposableStack()
  warnings = []
  here = definitionsOf(0, one)
  there = definitionsOf(1, other)
  await clock.advance(0)
})
afterEach(async () => {
  await ends.disposeAsync()
  await group.stop()
})

function stateOf(index: number): KeyValueState {
  const state = group.states[index]
  if (state === undefined) throw new Error('no state')
  return state
}

function definitionsOf(index: number, signer: typeof one, at: VirtualClock = clock): VmStore {
  const logger = { log: (_: unknown, text: string) => void warnings.push(text) }
  const deps = { clock: at, state: stateOf(index), network, signer, logger }
  return ends.use(new VmStore(deps))
}

async function put(name: string, value: Uint8Array): Promise<void> {
  const key = VMS_PREFIX + name
  await stateOf(2).transact({ compare: [], success: [{ type: 'put', key, value }] })
  await clock.advance(0)
}

describe('VM definitions', () => {
  it('have a record for each card on the LAN, which starts the component for those', async () => {
    const lanMac = '02:00:00:00:00:aa'
    const hasRecord = async () => (await stateOf(2).get(LAN_MACS_PREFIX + lanMac)) !== undefined
    await here.create({ ...db, lanMac })
    expect(await hasRecord()).toBe(true)
    for (const wanted of [undefined, lanMac]) {
      await here.change(db.name, (vm) => ({ ...vm, lanMac: wanted }))
      expect(await hasRecord()).toBe(wanted !== undefined)
    }
    await here.delete(db.name, () => {})
    expect(await hasRecord()).toBe(false)
  })

  it('are visible on every node, sorted by name', async () => {
    expect([here.isWhole, here.all]).toEqual([true, []])
    await here.create(db)
    await there.create({ ...db, name: 'cache' })
    await clock.advance(0)
    for (const definitions of [here, there]) {
      expect(definitions.all).toEqual([{ ...db, name: 'cache' }, db])
      expect(definitions.get('db')).toEqual(db)
    }
    await there.delete('db', () => {})
    await clock.advance(0)
    expect([here.get('db'), here.all.length]).toEqual([undefined, 1])
  })

  it.each([
    [1_000, []],
    [9_000, [db]],
  ])('a deletion waits at most 5 s for a cache that lags by %i ms', async (lagMs, listed) => {
    const source = stateOf(0)
    const state: KeyValueState = {
      ...source,
      get: source.get.bind(source),
      range: source.range.bind(source),
      transact: source.transact.bind(source),
      async *watch(range, options) {
        for await (const batch of source.watch(range, options)) {
          await pause(lagMs, options!.signal!, clock)
          yield batch
        }
      },
    }
    await here.create(db)
    const store = ends.use(new VmStore({ clock, state, network, signer: one, logger: console }))
    await store.whole
    const afterwards = store.delete('db', () => {}).then(() => store.all)
    await clock.advance(10_000)
    expect(await afterwards).toEqual(listed)
  })

  it('report to a waiting caller why a migration was refused', async () => {
    const ended = new AbortController()
    await here.create({ ...db, move: { to: 'b' as NodeId, epoch: '1', attempt: 'two' } })
    await clock.advance(0)
    const refusal = here.until('db', (now) => now?.move?.refusal, ended.signal)
    await there.refuseMove('db', 'one', 'it is another one', {})
    await there.refuseMove('db', 'two', 'it stays', {})
    await there.refuseMove('db', 'two', 'it was told already', {})
    await clock.advance(0)
    expect(await refusal).toBe('it stays')
    const never = here.until('cache', (now) => now, ended.signal)
    ended.abort(new Error('nobody waits'))
    await expect(never).rejects.toThrow('nobody waits')
  })

  it('are created only once, and can be changed only if they exist', async () => {
    const created = await Promise.allSettled([here.create(db), there.create(db)])
    expect(created.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected'])
    await expect(there.create(db)).rejects.toMatchObject({ code: 'ERR_NODE_CONFLICT' })
    const usage = { code: 'ERR_NODE_USAGE' }
    await expect(here.change('cache', (before) => before)).rejects.toMatchObject(usage)
  })

  it('take another address if theirs has just been taken, but do not try forever', async () => {
    const at = (name: string, host: number): VmDefinition => ({
      ...db,
      name,
      network: { mac: '52:54:0a:4d:00:02', address: `10.77.0.${host}/24` },
    })
    const created = ['a', 'b', 'c'].map((name) =>
      here.create(at(name, 2), { elsewhere: async (taken) => at(name, 2 + taken.length) }),
    )
    const addresses = (await Promise.all(created)).map(({ network }) => network?.address)
    expect(new Set(addresses)).toEqual(new Set(['10.77.0.2/24', '10.77.0.3/24', '10.77.0.4/24']))
    const stubborn = there.create(at('d', 2), { elsewhere: async () => at('d', 2) })
    await expect(stubborn).rejects.toThrow('has just taken the address 10.77.0.2')
  })

  it('reserve their address until they are deleted', async () => {
    const network = { mac: '52:54:0a:4d:00:02', address: '10.77.0.2/24' }
    const cache = { ...db, name: 'cache', network }
    const created = [here.create({ ...db, network }), there.create(cache)]
    const [first, second] = await Promise.allSettled(created)
    expect([first?.status, second?.status]).toEqual(['fulfilled', 'rejected'])
    expect(second).toMatchObject({ reason: { code: 'ERR_NODE_CONFLICT' } })
    expect(await there.find('cache')).toBeUndefined()
    await there.delete('db', () => {})
    await there.create(cache)
    expect(await here.find('cache')).toEqual(cache)
  })

  it('are refused if their gateways are full, even if created at once', async () => {
    const at = (host: number, gateway = 'a', subnet = '10.77'): VmDefinition => ({
      ...db,
      name: `vm-${host}`,
      gateways: [gateway as NodeId],
      network: { mac: '52:54:0a:4d:00:02', address: `${subnet}.${host >> 8}.${host & 255}/16` },
    })
    await Promise.all(Array.from({ length: 12 }, (_, index) => here.create(at(1 + index))))
    // A VM without gateways counts too, and is created without reading all others.
    for (let host = 13; host < VMS_MAX; host++) await here.create({ ...at(host), gateways: [] })
    const last = await Promise.allSettled([here.create(at(300)), there.create(at(301))])
    expect(last.map(({ status }) => status).toSorted()).toEqual(['fulfilled', 'rejected'])
    // Another gateway of the subnet would soon be given all its VMs.
    await expect(here.create(at(302, 'b'))).rejects.toThrow('a gateway serves at most 256')
    await here.create(at(303, 'b', '10.78'))
    await here.create(db)
    await here.delete('vm-1', () => {})
    await here.create(at(302))
  })

  it('are kept if the check before deletion throws', async () => {
    await here.create(db)
    const refuse = ({ isStopped }: VmDefinition): void => {
      if (!isStopped) throw new Error('it runs')
    }
    await expect(there.delete('db', refuse)).rejects.toThrow('it runs')
    expect(await here.find('db')).toEqual(db)
  })

  it('keep both of two concurrent changes', async () => {
    await here.create(db)
    await Promise.all([
      here.change('db', (before) => ({ ...before, backups: 3 })),
      there.change('db', (before) => ({ ...before, isStopped: true })),
    ])
    const both = { ...db, backups: 3, isStopped: true }
    expect(await here.find('db')).toEqual(both)
    expect(await there.change('db', () => undefined)).toEqual(both)
  })

  it("have monotonic timestamps, even if a writer's clock is behind", async () => {
    await here.create(db)
    const slow = definitionsOf(1, other, createVirtualClock({ startUnixMs: 1 }))
    await slow.change('db', (before) => ({ ...before, backups: 2 }))
    const key = `${VMS_PREFIX}db`
    const value = (await stateOf(0).get(key))?.value ?? new Uint8Array()
    expect(readRecord(crypto, { network, key }, value).at).toBe(Math.floor(clock.unixMs()) + 1)
  })
})

describe('an invalid definition record', () => {
  const record = (content: Uint8Array, place = { network, key: `${VMS_PREFIX}db` }): Uint8Array =>
    signRecord(other, place, { at: 1, content })
  const content = encodeDefinition(db)
  const elsewhere = networkIdOf(crypto, other.publicKey)
  const newer = Buffer.from(JSON.stringify({ ...db, version: 3 }))

  it.each([
    ['is damaged', record(content).map((byte, index) => (index === 200 ? byte ^ 1 : byte))],
    ['is not signed', content],
    ['is of another VM', record(content, { network, key: `${VMS_PREFIX}cache` })],
    ['has the name of another VM', record(encodeDefinition({ ...db, name: 'cache' }))],
    ['is of another network', record(content, { network: elsewhere, key: `${VMS_PREFIX}db` })],
    ['is of a later version', record(newer)],
  ])('that %s is ignored, with a warning', async (_, value) => {
    await here.create(db)
    await put('db', value)
    expect([here.all, await there.find('db')]).toEqual([[], undefined])
    expect(warnings.length).toBeGreaterThan(0)
    await put('db', record(content))
    expect(here.all).toEqual([db])
  })
})

describe('a namespace', () => {
  const inShop = (name: string, more: Partial<VmDefinition> = {}): VmDefinition =>
    someVm({ version: 9, name, namespace: 'shop', ...more })
  const statusesOf = async (...all: Promise<unknown>[]): Promise<string[]> =>
    (await Promise.allSettled(all)).map(({ status }) => status).sort()

  async function setQuota(quota: Quota, reachesLan = false): Promise<void> {
    const deps = { clock, state: stateOf(2), network, signer: one, logger: { log: () => {} } }
    const value = { version: 1, name: 'shop', quota, reachesLan } as const
    await namespaceStore(deps).update(`${NAMESPACES_PREFIX}shop`, () => ({ value }), {})
    await clock.advance(0)
  }

  it.each([{ projects: 1 }, { memoryMebibytes: 1_023 }])(
    'with %j takes one of two VMs that two nodes create at once',
    async (quota) => {
      await setQuota(quota)
      await here.create(db)
      expect(await statusesOf(here.create(inShop('a')), there.create(inShop('b')))).toEqual([
        'fulfilled',
        'rejected',
      ])
      await here.create(inShop('test', { isUncounted: true }))
    },
  )

  it.each([{ backups: 2 }, { reservedDiskBytes: 2 ** 20 }])(
    'lets one of two VMs grow to %j',
    async (growth) => {
      await setQuota({ memoryMebibytes: 1_280, diskMebibytes: 2 })
      await Promise.all([here.create(inShop('a')), there.create(inShop('b'))])
      const grow = (now: VmDefinition): VmDefinition => ({ ...now, ...growth })
      expect(await statusesOf(here.change('a', grow), there.change('b', grow))).toEqual([
        'fulfilled',
        'rejected',
      ])
    },
  )

  it('must exist, and can shrink when it is above its quota', async () => {
    await expect(here.create(inShop('a'))).rejects.toThrow('there is no namespace shop')
    const uncounted = inShop('a', { isUncounted: true })
    await expect(here.create(uncounted)).rejects.toThrow('there is no namespace shop')
    await setQuota({})
    await here.create(inShop('a'))
    await expect(there.create(inShop('a'))).rejects.toThrow('there is a VM a already')
    await setQuota({ memoryMebibytes: 1 })
    await here.change('a', (now) => ({ ...now, backups: 0 }))
  })

  it('reaches the LAN only while its record says so', async () => {
    expect(here.reachesLan('shop')).toBe(false)
    for (const reachesLan of [true, false]) {
      await setQuota({}, reachesLan)
      expect(here.reachesLan('shop')).toBe(reachesLan)
    }
  })
})

it('admits only one of two VMs that start at once on different nodes', async () => {
  for (const name of ['db', 'web']) await here.create(someVm({ name, isStopped: true }))
  const admit = async (vm: VmDefinition, all: readonly VmDefinition[]): Promise<VmDefinition> => {
    await pause(1_000, new AbortController().signal, clock)
    if (all.some(({ isStopped }) => !isStopped)) throw new Error('there is no room')
    return vm
  }
  const start = (store: VmStore, name: string) =>
    store.change(name, (vm) => ({ ...vm, isStopped: false }), { admit })
  const outcomes = Promise.allSettled([start(here, 'db'), start(there, 'web')])
  await clock.advance(60_000)
  expect((await outcomes).map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
})
