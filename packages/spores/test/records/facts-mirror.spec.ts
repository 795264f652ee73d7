import { KeyValueDeniedError, type KeyValueState, type Transaction } from '@mycelium/interface'
import { createMemoryKeyValueStates, type MemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { FactsMirror, type FactSource } from '../../src/index.ts'
import { factKey } from '../../src/records/write-policy.ts'
import { factOf, networkOf, signingNode } from '../signers.ts'

const NETWORK = networkOf(9)
const ISSUER = signingNode(1)
const fact = (number: number): Uint8Array => factOf(ISSUER, { network: NETWORK, number })
const keyOf = (number: number): string => factKey(ISSUER.id, number)

/** A fake source of facts, with a node's own facts and those that it has learned. */
class Facts implements FactSource {
  readonly own: Uint8Array[] = []
  readonly learned: Uint8Array[] = []
  isRefusing = false

  facts(): readonly Uint8Array[] {
    return [...this.own]
  }

  async learn(envelopes: readonly Uint8Array[]): Promise<void> {
    if (this.isRefusing) throw new Error('not now')
    this.learned.push(...envelopes)
  }
}

let clock: VirtualClock
let group: MemoryKeyValueStates
let mirrors: AsyncDisposableStack
let logged: string[]
/** Keys that mirrors have tried to write. */
let written: string[]
/** Keys that the state refuses. */
let denied: string[]

beforeEach(() => {
  clock = createVirtualClock()
  group = createMemoryKeyValueStates({ clock }, { disconnected: 'reject' })
  mirrors = new AsyncDisposableStack()
  logged = []
  written = []
  denied = []
})

afterEach(async () => {
  await mirrors.disposeAsync()
  await group.stop()
})

function stateOf(index: number): KeyValueState {
  const state = group.states[index]
  if (state === undefined) throw new Error('no state')
  return state
}

function mirrored(source: FactSource, index = 0): FactsMirror {
  const own = stateOf(index)
  const counting = Object.create(own, {
    range: { value: own.range.bind(own) },
    watch: { value: own.watch.bind(own) },
    transact: {
      value: async (transaction: Transaction, options?: { readonly signal?: AbortSignal }) => {
        for (const one of transaction.success) {
          if (one.type !== 'put') continue
          written.push(one.key)
          if (denied.includes(one.key)) throw new KeyValueDeniedError('a test')
        }
        return await own.transact(transaction, options)
      },
    },
  }) as KeyValueState
  const logger = {
    log: (level: string, message: string) => void logged.push(`${level} ${message}`),
  }
  return mirrors.use(new FactsMirror({ clock, state: counting, logger, source }))
}

async function put(key: string, value: Uint8Array): Promise<void> {
  await stateOf(2).transact({ compare: [], success: [{ type: 'put', key, value }] })
}

async function stored(): Promise<readonly string[]> {
  return (await stateOf(2).range({ prefix: '' })).items.map(({ key }) => key)
}

async function settle(): Promise<void> {
  await clock.advance(0)
}

it("writes this node's facts to the shared state, each under its own key", async () => {
  const source = new Facts()
  source.own.push(fact(1), fact(2))
  mirrored(source)
  await settle()
  expect(await stored()).toEqual([keyOf(1), keyOf(2)])
  expect((await stateOf(2).get(keyOf(2)))?.value).toEqual(fact(2))
})

it('learns existing and new facts from the shared state', async () => {
  await put(keyOf(1), fact(1))
  const source = new Facts()
  mirrored(source)
  await settle()
  expect(source.learned).toEqual([fact(1)])
  await put(keyOf(2), fact(2))
  await put('kv/a', fact(3))
  await settle()
  expect(source.learned).toEqual([fact(1), fact(2)])
})

it('carries a fact from one node to another', async () => {
  const [one, two] = [new Facts(), new Facts()]
  const mirror = mirrored(one, 0)
  mirrored(two, 1)
  await settle()
  one.own.push(fact(1))
  mirror.publish()
  await settle()
  expect(two.learned).toEqual([fact(1)])
})

it('writes no fact that is already stored, and none twice', async () => {
  await put(keyOf(1), fact(1))
  const source = new Facts()
  source.own.push(fact(1), fact(2))
  const mirror = mirrored(source)
  await settle()
  for (let times = 0; times < 3; times++) mirror.publish()
  await settle()
  expect(written).toEqual([keyOf(2)])
})

it('never overwrites a key, even one written concurrently', async () => {
  const source = new Facts()
  const mirror = mirrored(source)
  await settle()
  source.own.push(fact(1))
  mirror.publish()
  const other = Uint8Array.of(1)
  await put(keyOf(1), other)
  await settle()
  expect(written).toEqual([keyOf(1)])
  expect((await stateOf(2).get(keyOf(1)))?.value).toEqual(other)
})

it('rewrites a fact that was deleted', async () => {
  const source = new Facts()
  source.own.push(fact(1))
  const mirror = mirrored(source)
  await settle()
  await stateOf(2).transact({
    compare: [],
    success: [{ type: 'delete', range: { key: keyOf(1) } }],
  })
  await settle()
  mirror.publish()
  await settle()
  expect(await stored()).toEqual([keyOf(1)])
})

it('writes nothing until it has read the stored facts', async () => {
  await put(keyOf(1), fact(1))
  group.disconnect(0)
  const source = new Facts()
  source.own.push(fact(1))
  mirrored(source)
  await settle()
  expect(written).toEqual([])
  group.connect(0)
  await clock.advance(1_000)
  expect([written, source.learned]).toEqual([[], [fact(1)]])
})

it('retries failed writes with the next fact', async () => {
  const source = new Facts()
  const mirror = mirrored(source)
  await settle()
  group.disconnect(0)
  source.own.push(fact(1), fact(2))
  mirror.publish()
  await settle()
  expect(written).toEqual([keyOf(1)]) // and it does not try the others
  expect(logged).toContain('debug fact not shared')
  group.connect(0)
  source.own.push(fact(3))
  mirror.publish()
  await settle()
  expect(await stored()).toEqual([keyOf(1), keyOf(2), keyOf(3)])
})

it('continues after a fact is refused', async () => {
  denied.push(keyOf(1))
  const source = new Facts()
  source.own.push(fact(1), fact(2))
  mirrored(source)
  await settle()
  expect(await stored()).toEqual([keyOf(2)])
  expect(logged).toEqual(['debug fact not shared'])
})

it('continues after a fact could not be learned', async () => {
  const source = new Facts()
  mirrored(source)
  await settle()
  source.isRefusing = true
  await put(keyOf(1), fact(1))
  await settle()
  expect(logged).toEqual(['warn fact not learned'])
  source.isRefusing = false
  await put(keyOf(2), fact(2))
  await settle()
  expect(source.learned).toEqual([fact(2)])
})

it('shares and learns nothing after it is disposed', async () => {
  const source = new Facts()
  const mirror = mirrored(source)
  await settle()
  await mirror[Symbol.asyncDispose]()
  source.own.push(fact(1))
  mirror.publish()
  await put(keyOf(2), fact(2))
  await clock.advance(1_000)
  expect([written, source.learned, logged]).toEqual([[], [], []])
  expect(clock.pendingCount).toBe(0)
})
