import { type CborValue, encodeCanonical } from '@mycelium/identity'
import type { Clock, KeyValueState, UnixMs } from '@mycelium/interface'
import { createMemoryKeyValueStates, type MemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RECORD_BYTES_MAX, RECORD_LIST_MAX } from '../../src/constants.ts'
import { RECORD_TEXT_CHARS_MAX } from '../../src/discovery/registry.ts'
import { type KnownNode, readRecord, Registry, signRecord } from '../../src/index.ts'
import { crypto, networkOf, signingNode, type SigningNode } from '../signers.ts'
import { nodeRecordOf } from './registry-network.ts'

const NETWORK = networkOf(9)
const [ONE, TWO] = [signingNode(1), signingNode(2)]
const SERVICE = { endpoints: ['/ip4/192.0.2.1/tcp/1'], version: '1.0.0' }

let clock: VirtualClock
let group: MemoryKeyValueStates
let registries: AsyncDisposableStack
let warnings: string[]

beforeEach(() => {
  clock = createVirtualClock({ startUnixMs: 1_000_000 })
  group = createMemoryKeyValueStates({ clock })
  registries = new AsyncDisposableStack()
  warnings = []
})

afterEach(async () => {
  await registries.disposeAsync()
  await group.stop()
})

function stateOf(index: number): KeyValueState {
  const state = group.states[index]
  if (state === undefined) throw new Error('no state')
  return state
}

interface RegistryParts {
  readonly onNode?: (node: string, record: KnownNode | undefined) => void
  readonly at?: Clock
}

function registryOf(
  { id, signer }: SigningNode,
  { onNode, at = clock }: RegistryParts = {},
): Registry {
  const logger = {
    log: (level: string, message: string): void => {
      if (level === 'warn') warnings.push(message)
    },
  }
  const state = stateOf(id === ONE.id ? 0 : 1)
  const deps = { clock: at, state, crypto, signer, logger }
  const registry = new Registry(deps, { self: id, network: NETWORK, ...(onNode && { onNode }) })
  return registries.use(registry)
}

/** Writes any signed content to any key, bypassing the leader's checks. */
async function write(
  { signer }: SigningNode,
  key: string,
  content: CborValue,
  { signedFor = key, network = NETWORK } = {},
): Promise<void> {
  const place = { network, key: signedFor }
  await put(key, signRecord(signer, place, { at: 7, content: encodeCanonical(content) }))
}

async function put(key: string, value: Uint8Array): Promise<void> {
  await stateOf(2).transact({ compare: [], success: [{ type: 'put', key, value }] })
}

async function settle(): Promise<void> {
  await clock.advance(0)
}

const contentOf = (version: string): Record<string, CborValue> => ({ ...nodeRecordOf(version) })

describe('a node', () => {
  it('is visible to all nodes, including itself, as it announced itself', async () => {
    const registry = registryOf(ONE)
    await registry.announce(nodeRecordOf('1.0.0'))
    const other = registryOf(TWO)
    await other.whole()
    await settle()
    const known = { node: ONE.id, at: 1_000_000, ...nodeRecordOf('1.0.0') }
    for (const one of [registry, other]) {
      expect(one.nodes).toEqual([known])
      expect(one.node(ONE.id)).toEqual(known)
      expect(one.node(TWO.id)).toBeUndefined()
    }
  })

  it('is reported when it joins, changes and leaves', async () => {
    const heard: unknown[] = []
    registryOf(TWO, { onNode: (node, record) => heard.push([node, record?.version]) })
    const registry = registryOf(ONE)
    await registry.announce(nodeRecordOf('1.0.0'))
    await registry.announce(nodeRecordOf('2.0.0'))
    const range = { key: `nodes/${ONE.id}` }
    await stateOf(2).transact({ compare: [], success: [{ type: 'delete', range }] })
    await settle()
    expect(heard).toEqual([
      [ONE.id, '1.0.0'],
      [ONE.id, '2.0.0'],
      [ONE.id, undefined],
    ])
  })

  it('signs each record with a later time than the last, whatever its clock says', async () => {
    let unixMs: UnixMs = 5_000.75
    const at: Clock = {
      now: () => clock.now(),
      unixMs: () => unixMs,
      schedule: (when, callback) => clock.schedule(when, callback),
    }
    const registry = registryOf(ONE, { at })
    const times: UnixMs[] = []
    for (const next of [5_000.75, 5_000.75, 1_000, 9_000]) {
      unixMs = next
      await registry.announce(nodeRecordOf('1.0.0'))
      await settle()
      times.push(registry.node(ONE.id)?.at ?? -1)
    }
    expect(times).toEqual([5_000, 5_001, 5_002, 9_000])
  })

  it('publishes only the known fields of its record', async () => {
    const registry = registryOf(ONE)
    await registry.announce({ ...nodeRecordOf('1.0.0'), secret: 'x' } as never)
    const key = `nodes/${ONE.id}`
    const value = (await stateOf(2).get(key))?.value ?? new Uint8Array()
    const { content } = readRecord(crypto, { network: NETWORK, key }, value)
    expect(content).toEqual(encodeCanonical(contentOf('1.0.0')))
  })
})

describe('a service', () => {
  it('lists all its instances, each with the node that runs it', async () => {
    const [one, two] = [registryOf(ONE), registryOf(TWO)]
    await one.register('web', 'a', SERVICE)
    await one.register('db', 'a', SERVICE)
    await two.register('web', 'a', { ...SERVICE, version: '2.0.0' })
    await settle()
    const names = (all: ReturnType<Registry['services']>): unknown =>
      new Set(all.map(({ service, node, name, version }) => [service, node, name, version].join()))
    const web = [`web,${ONE.id},a,1.0.0`, `web,${TWO.id},a,2.0.0`]
    for (const registry of [one, two]) {
      expect(names(registry.services('web'))).toEqual(new Set(web))
      expect(names(registry.services())).toEqual(new Set([...web, `db,${ONE.id},a,1.0.0`]))
      expect(registry.services('none')).toEqual([])
    }
  })

  it('has details, which are omitted if they are invalid', async () => {
    const registry = registryOf(ONE)
    const details = { kinds: ['a', 'b'], none: [] }
    await registry.register('web', 'a', { ...SERVICE, details })
    await settle()
    expect(registry.services()).toMatchObject([{ ...SERVICE, details }])
    const long = Array.from(
      { length: RECORD_LIST_MAX + 1 },
      (_, index) => [`${index}`, []] as const,
    )
    for (const wrong of [
      'text',
      [['a']],
      { kinds: 'a' },
      { kinds: [1] },
      Object.fromEntries(long),
    ]) {
      await write(ONE, `services/web/${ONE.id}/a`, { ...SERVICE, details: wrong as CborValue })
      await settle()
      expect(registry.services()).toMatchObject([SERVICE])
      expect(registry.services()[0]).not.toHaveProperty('details')
    }
  })

  it('disappears when it is deregistered, or its lease has ended', async () => {
    const [one, two] = [registryOf(ONE), registryOf(TWO)]
    const { leaseId } = await stateOf(0).grant(1_000)
    await one.register('web', 'a', SERVICE)
    await one.register('web', 'b', SERVICE, { leaseId })
    await one.deregister('web', 'a')
    await settle()
    expect(two.services().map(({ name }) => name)).toEqual(['b'])
    await clock.advance(1_000)
    expect(two.services()).toEqual([])
  })

  const names = ['', '-a', '.', 'A', 'a/b', 'a b', 'ä', 'a'.repeat(64), '\u0000']

  it.each(names)('cannot be registered under %j', async (name) => {
    const registry = registryOf(ONE)
    for (const [service, instance] of [
      [name, 'a'],
      ['web', name],
    ] as const) {
      const what = service === name ? 'service' : 'name'
      await expect(registry.register(service, instance, SERVICE)).rejects.toThrow(RangeError)
      await expect(registry.deregister(service, instance)).rejects.toThrow(`${what} must match`)
    }
    expect((await stateOf(2).range({ prefix: '' })).items).toEqual([])
  })

  it('can be registered under a name of the maximum length', async () => {
    const registry = registryOf(ONE)
    await registry.register('a'.repeat(63), '0.-', SERVICE)
    await settle()
    expect(registry.services()).toHaveLength(1)
  })
})

describe('a record is ignored', () => {
  const nodeKey = `nodes/${ONE.id}`
  const serviceKey = `services/web/${ONE.id}/a`

  /** Expects the registry to ignore each write, and to log `count` warnings. */
  async function expectIgnored(
    acts: readonly (() => Promise<void>)[],
    count = acts.length,
  ): Promise<void> {
    const registry = registryOf(TWO)
    for (const act of acts) {
      await act()
      await settle()
      expect([registry.nodes, registry.services()]).toEqual([[], []])
    }
    expect(warnings).toEqual(Array(count).fill('record ignored'))
  }

  it.each([
    [nodeKey, contentOf('1.0.0')],
    [serviceKey, SERVICE],
  ])('at %s if signed by another node, or for another key', async (key, content) => {
    await expectIgnored([
      () => write(TWO, key, content),
      () => write(ONE, key, content, { signedFor: `${key}x` }),
      () => write(ONE, key, content, { network: networkOf(8) }),
      () => put(key, Uint8Array.of(1, 2, 3)),
    ])
  })

  it("below an instance's key, whoever has signed it", async () => {
    const keys = [`${serviceKey}/more`, `${serviceKey}/`]
    await expectIgnored(
      keys.map((key) => () => write(ONE, key, SERVICE)),
      0,
    )
  })

  const wrong: readonly (readonly [string, CborValue])[] = [
    ['addresses', 'text'],
    ['addresses', [1]],
    ['addresses', Array<string>(RECORD_LIST_MAX + 1).fill('a')],
    ['addresses', ['a'.repeat(RECORD_TEXT_CHARS_MAX + 1)]],
    ['nodeType', 1],
    ['nodeType', 'a'.repeat(RECORD_TEXT_CHARS_MAX + 1)],
    ['roles', [null]],
    ['version', []],
    ['cores', '4'],
    ['memoryBytes', null],
  ]

  it.each(wrong)('for a node whose %s are invalid (case %#)', async (field, value) => {
    await expectIgnored([() => write(ONE, nodeKey, { ...contentOf('1.0.0'), [field]: value })])
  })

  it.each<readonly [CborValue]>([[null], [1], ['text'], [[]], [{}]])(
    'whose content is %j',
    async (content) => {
      await expectIgnored([
        () => write(ONE, nodeKey, content),
        () => write(ONE, serviceKey, content),
      ])
    },
  )

  it('and the valid record that it replaced is dropped', async () => {
    const registry = registryOf(TWO)
    await write(ONE, nodeKey, contentOf('1.0.0'))
    await write(ONE, serviceKey, SERVICE)
    await settle()
    expect([registry.nodes.length, registry.services().length]).toEqual([1, 1])
    await write(TWO, nodeKey, contentOf('6.6.6'))
    await write(TWO, serviceKey, SERVICE)
    await settle()
    expect([registry.nodes, registry.services()]).toEqual([[], []])
  })

  it('only above its size limits, not at them', async () => {
    const texts = Array<string>(RECORD_LIST_MAX).fill('a'.repeat(RECORD_TEXT_CHARS_MAX))
    const registry = registryOf(TWO)
    const content = { ...contentOf('1.0.0'), addresses: texts, version: texts[0] ?? '' }
    await write(ONE, nodeKey, content)
    await settle()
    expect(registry.node(ONE.id)?.addresses).toEqual(texts)
    expect(warnings).toEqual([])
  })
})

it('a record that is too long is not announced', async () => {
  const registry = registryOf(ONE)
  const version = 'v'.repeat(RECORD_BYTES_MAX)
  await expect(registry.announce(nodeRecordOf(version))).rejects.toThrow(RangeError)
})
