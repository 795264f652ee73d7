/** Tests the three tiers together, on a virtual clock. */
import type { KeyValueState, MessageTransport } from '@mycelium/interface'
import {
  createMemoryKeyValueStates,
  createMemoryPlace,
  createMemoryTransports,
} from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { signEntry } from '../../src/discovery/entry-wire.ts'
import { ServiceFinder } from '../../src/discovery/service-finder.ts'
import {
  createDiscovery,
  type DiscoveryDeps,
  findServiceBySeed,
  type FoundInstance,
  type MembersView,
  type Tier,
} from '../../src/index.ts'
import { networkOf, signingNode } from '../signers.ts'

const NETWORK = networkOf(9)
const NODES = [signingNode(1), signingNode(2)] as const
const IDS = NODES.map(({ id }) => id)
const ALL: readonly Tier[] = ['primary', 'seed', 'latent']

function createScene() {
  const clock = createVirtualClock({ startUnixMs: 1_800_000_000_000 })
  const group = createMemoryKeyValueStates({ clock })
  const links = createMemoryTransports({ clock }, IDS)
  const files = new Map<string, Uint8Array>()
  const scene = { clock, group, links, files, writesCount: 0, isPlaceDown: false }
  const openPlace = () =>
    createMemoryPlace({
      files,
      around: ({ type }, perform) => {
        if (scene.isPlaceDown) return Promise.reject(new Error('the place is down'))
        if (type === 'write') scene.writesCount++
        return Promise.resolve(perform())
      },
    })
  /** Lets virtual time pass until the promise has settled. */
  const settled = async <T>(promise: Promise<T>): Promise<T> => {
    let isDone = false
    const done = () => (isDone = true)
    promise.then(done, done)
    while (!isDone) await clock.advance(50)
    return await promise
  }
  const start = (index: 0 | 1, tiers = ALL, more: Partial<DiscoveryDeps> = {}) => {
    const primary: DiscoveryDeps['primary'] = {
      state: group.states[index] as KeyValueState,
      members: () => Promise.resolve({ group: '0.0123456789abcdef', revision: 1n } as MembersView),
      status: () => ({ phase: 'client', isLeader: false, message: '' }),
    }
    const transport = () => links.transports[index] as MessageTransport
    const discovery = createDiscovery(
      {
        ...{ clock, signer: NODES[index].signer, ...more },
        ...(tiers.includes('primary') && { primary }),
        ...(tiers.includes('seed') && { place: openPlace() }),
        ...(tiers.includes('latent') && {
          fabric: { addresses: [`/dns/node-${index}`], learn: () => {}, transport },
        }),
      },
      { network: NETWORK, seedNodes: [NODES[0].id] },
    )
    onTestFinished(() => settled(discovery.stop()))
    return { discovery, web: discovery.service('web') }
  }
  return Object.assign(scene, { openPlace, settled, start })
}

it.each(ALL)('finds and withdraws an instance with the tier %s alone', async (tier) => {
  const { clock, settled, start } = createScene()
  const [one, two] = [start(0, [tier]), start(1, [tier])]
  await settled(one.web.register({ endpoints: ['http://one'] }))
  await clock.advance(1_000)
  expect(await settled(two.web.find())).toMatchObject([
    { node: IDS[0], endpoints: ['http://one'], source: tier, isHealthy: true },
  ])
  expect(await settled(one.web.deregister())).toBe(true)
  await clock.advance(1_000)
  expect(await settled(two.web.find())).toEqual([])
})

it('does not believe the stale mirror of a node in the minority', async () => {
  const { clock, group, settled, start } = createScene()
  const [one, two] = [start(0), start(1)]
  await settled(one.web.register({ name: 'old' }))
  group.disconnect(1)
  await settled(one.web.register({ name: 'new' }))
  await settled(one.web.deregister('old'))
  await clock.advance(1_000)
  expect(await settled(two.web.find())).toMatchObject([{ name: 'new', source: 'latent' }])
})

it('a watch follows changes, and a node that is away is not healthy in any tier', async () => {
  const { clock, group, links, settled, start } = createScene()
  const [one, two] = [start(0), start(1)]
  await clock.advance(1_000)
  const seen: (readonly FoundInstance[])[] = []
  const watching = (async () => {
    for await (const instances of two.web.watch()) seen.push(instances)
  })()
  await clock.advance(100)
  await settled(one.web.register())
  await clock.advance(1_000)
  expect(seen).toMatchObject([[], [{ source: 'primary', isHealthy: true }]])
  await clock.advance(30_000)
  expect(seen).toHaveLength(2)
  links.disconnect(NODES[0].id, NODES[1].id)
  await clock.advance(30_000)
  expect(seen.at(-1)).toMatchObject([{ source: 'primary', presence: 'away', isHealthy: false }])
  group.disconnect(1)
  await clock.advance(15_000)
  expect(seen.at(-1)).toMatchObject([{ presence: 'away', isHealthy: false }])
  await settled(two.discovery.stop())
  await watching

  const signal = AbortSignal.abort(new Error('enough'))
  await expect(one.web.watch({ signal })[Symbol.asyncIterator]().next()).rejects.toThrow('enough')
})

it.each([
  ['away', false],
  [undefined, true],
] as const)('a connection counts only if gossip has no state: %s', async (state, isHealthy) => {
  const entry = signEntry(NODES[0].signer, NETWORK, 1, {
    ...{ epoch: 0, addresses: [], nodeType: '', cores: 0, memoryBytes: 0 },
    services: [{ service: 'web', name: 'default', endpoints: [], health: 'passing' }],
  })
  const latent = { entries: () => [entry], stateOf: () => state, isConnected: () => true }
  const finder = new ServiceFinder({ clock: createVirtualClock(), logger: { log() {} }, latent })
  expect(await finder.find('web')).toMatchObject({ instances: [{ isHealthy }] })
})

it('catches up with tiers that were down, and then writes nothing', async () => {
  const scene = createScene()
  const { clock, group, settled, start } = scene
  const one = start(0, ['primary', 'seed'])
  group.disconnect(0)
  scene.isPlaceDown = true
  await settled(one.web.register())
  await expect(settled(one.web.find())).rejects.toThrow('no answer in 2000 ms')
  group.connect(0)
  scene.isPlaceDown = false
  await clock.advance(21_000)
  const state = group.states[1] as KeyValueState
  const read = async () => [await settled(state.range({ prefix: '' })), scene.writesCount]
  const before = await read()
  expect(before).toMatchObject([{ items: [{ key: `services/web/${IDS[0]}/default` }] }, 2])
  await clock.advance(60_000)
  expect(await read()).toEqual(before)

  // A restore of the shared state may lose the record.
  const success = [{ type: 'delete', range: { prefix: 'services/' } } as const]
  await settled(state.transact({ compare: [], success }))
  await clock.advance(2_000)
  expect(await settled(one.web.find())).toMatchObject([{ source: 'primary' }])
})

it('a client finds all instances from one seed file, until their nodes stop', async () => {
  const { clock, openPlace, settled, start } = createScene()
  const [one, two] = [start(0), start(1)]
  await settled(Promise.all([one.web.register(), two.web.register()]))
  await clock.advance(7_000)
  const find = async () =>
    (await findServiceBySeed({ clock, openPlace }, `memory:/${one.web.seedPath}`)).instances
  const instance = { source: 'seed', presence: 'unknown', isHealthy: true }
  expect(await find()).toMatchObject([instance, instance])
  await settled(one.discovery.stop())
  expect(await find()).toMatchObject([{ node: IDS[1], addresses: ['/dns/node-1'] }])
})

it('drops and counts tampered records, and leaves out revoked nodes', async () => {
  const { clock, files, group, links, settled, start } = createScene()
  let isRevoked = false
  const [one, two] = [start(0), start(1, ALL, { isRevoked: (id) => isRevoked && id === IDS[0] })]
  await settled(one.web.register())
  const state = group.states[0] as KeyValueState
  const value = (await settled(state.get(`services/web/${IDS[0]}/default`)))?.value as Uint8Array
  const put = { type: 'put', key: `services/web/${IDS[0]}/forged`, value } as const
  await settled(state.transact({ compare: [], success: [put] }))
  links.transports[0]?.send(NODES[1].id, Uint8Array.of(0xff))
  await clock.advance(1_000)
  expect(await settled(two.web.find())).toMatchObject([{ name: 'default' }])

  files.set(`${NETWORK}/nodes/${IDS[1]}.json`, Buffer.from('{}'))
  group.disconnect(1)
  await settled(two.discovery.service('other').find())
  expect(two.discovery.dropped).toEqual({ primary: 1, seed: 1, latent: 1 })
  group.connect(1)
  isRevoked = true
  expect(await settled(two.web.find())).toEqual([])
})

it('gossips the instances that fit beside long addresses', async () => {
  const { links, settled, start } = createScene()
  const addresses = [...'abcd'].map((letter) => `/dns/${letter.repeat(100)}`)
  const transport = () => links.transports[0] as MessageTransport
  const { web } = start(0, [], { fabric: { addresses, learn: () => {}, transport } })
  await settled(web.register({ name: 'a', endpoints: ['a'.repeat(200)] }))
  await settled(web.register({ name: 'b', endpoints: ['b'.repeat(200)] }))
  expect(await settled(web.find())).toMatchObject([{ name: 'a', addresses }])
})

it('refuses misuse', async () => {
  const { links, openPlace, settled, start } = createScene()
  expect(() => start(0, [])).toThrow('at least one of fabric, primary and place')
  const deps = { signer: NODES[0].signer, place: openPlace() }
  expect(() => createDiscovery(deps, { network: 'my app' as never })).toThrow('network must be')
  const transport = () => links.transports[1] as MessageTransport
  const fabric = { nodeId: NODES[1].id, addresses: [], learn: () => {}, transport }
  expect(() => start(0, [], { fabric })).toThrow('signer must have the key of the fabric')
  const { discovery, web } = start(0)
  await expect(discovery.service('web.').register()).rejects.toThrow('must not end with')
  expect(() => discovery.service('../web')).toThrow(RangeError)
  await settled(discovery.stop())
  await expect(web.register()).rejects.toThrow(TypeError)
})
