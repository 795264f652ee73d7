/**
 * A differential test: etcd and a follower get the same calls, and must give the same responses.
 */
import { hash } from 'node:crypto'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { NO_STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { type Call, CALLS, rpc } from './calls.ts'
import { Kit, openWatch, type Target } from './etcd-kit.ts'

/** These fields differ between any two clusters. */
const OWN = new Set(['cluster_id', 'member_id', 'raft_term'])

function comparable(value: unknown): unknown {
  if (value instanceof Error) return `${value.constructor.name}: ${value.message}`
  if (Buffer.isBuffer(value))
    return value.length > 99 ? hash('sha1', value) : value.toString('latin1')
  if (Array.isArray(value)) return value.map(comparable)
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value).filter(([name]) => !OWN.has(name))
  return Object.fromEntries(fields.map(([name, one]) => [name, comparable(one)]))
}

const key = fc
  .constantFrom('a', 'a\0', 'ab', 'b', 'c', '\xe4')
  .map((one) => Buffer.from(one, 'latin1'))
const value = fc.constantFrom('', 'x', 'xy', '\xff').map((one) => Buffer.from(one, 'latin1'))
const range = { key, range_end: fc.oneof(key, fc.constantFrom(undefined, Buffer.of(0))) }
const seldom = fc.nat(9).map((number) => number === 0)
const lease = fc.constantFrom(0, 0, 0, 0, 1, 2)

/** Generates calls on a few keys, with revisions near `newest`. */
function randomCalls(newest: number): fc.Arbitrary<Call> {
  const some = fc.integer({ min: Math.max(1, newest - 8), max: newest + 8 })
  const revision = fc.oneof({ arbitrary: fc.constant(0), weight: 4 }, some)
  const get = fc.record({
    ...range,
    ...{ revision, min_mod_revision: revision, max_mod_revision: revision },
    ...{ min_create_revision: revision, max_create_revision: revision },
    ...{ limit: fc.nat(3), keys_only: seldom, count_only: seldom },
    sort_order: fc.constantFrom('Ascend', 'Descend'),
    sort_target: fc.constantFrom('Key', 'Version', 'Create', 'Mod', 'Value'),
  })
  const put = fc.record({ key, value, lease, prev_kv: fc.boolean(), ignore_lease: seldom })
  const remove = fc.record({ ...range, prev_kv: fc.boolean() })
  const compare = fc
    .tuple(
      fc.record({ ...range, result: fc.constantFrom('Equal', 'Greater', 'Less', 'NotEqual') }),
      fc.oneof(
        fc.record({ target: fc.constant('Version'), version: fc.nat(3) }),
        fc.record({ target: fc.constant('Create'), create_revision: revision }),
        fc.record({ target: fc.constant('Mod'), mod_revision: revision }),
        fc.record({ target: fc.constant('Value'), value }),
        fc.record({ target: fc.constant('Lease'), lease }),
      ),
    )
    .map(([one, other]) => ({ ...one, ...other }))
  const txnOf = (...ops: fc.Arbitrary<object>[]): fc.Arbitrary<object> => {
    const steps = fc.array(fc.oneof(...ops), { maxLength: 3 })
    return fc.record({
      compare: fc.array(compare, { maxLength: 2 }),
      success: steps,
      failure: steps,
    })
  }
  const [gets, puts] = [fc.record({ request_range: get }), fc.record({ request_put: put })]
  const inner = fc.record({ request_txn: txnOf(gets) })
  const txn = txnOf(gets, puts, fc.record({ request_delete_range: remove }), inner)
  const often = (arbitrary: fc.Arbitrary<Call>, weight: number) => ({ arbitrary, weight })
  return fc.oneof(
    often(
      put.map((one) => rpc('put', one)),
      8,
    ),
    often(
      get.map((one) => rpc('range', one)),
      6,
    ),
    often(
      txn.map((one) => rpc('txn', one)),
      8,
    ),
    remove.map((one) => rpc('deleteRange', one)),
    fc.constantFrom(1, 2).map((ID) => rpc('leaseGrant', { ID, TTL: 600 })),
    fc.constantFrom(1, 2).map((ID) => rpc('leaseRevoke', { ID })),
    some.map((one) => rpc('compact', { revision: one, physical: true })),
  )
}

describe.skipIf(NO_STOCK_PROGRAMS)(`same responses as real etcd${NO_STOCK_PROGRAMS}`, () => {
  let kit: Kit
  let both: readonly [Target, Target]

  beforeAll(async () => {
    kit = new Kit()
    const ours = kit.keepers(2).then(([, second]) => kit.serve({ space: second!('test') }))
    both = await Promise.all([ours, kit.etcd()])
  })
  afterAll(() => kit[Symbol.asyncDispose]())

  async function expectSame([name, make]: Call): Promise<void> {
    const seen = await Promise.all(both.map(make))
    expect(comparable(seen[0]), name).toEqual(comparable(seen[1]))
  }

  it.each(CALLS)('%s', (...call) => expectSame(call))

  it('random calls and the watch events that they cause', async () => {
    const everything = { key: Buffer.of(0), range_end: Buffer.of(0) }
    const streams = await Promise.all(both.map(openWatch))
    for (const stream of streams) {
      stream.write({ create_request: everything })
      await stream.next()
    }
    await expectSame(rpc('deleteRange', everything))
    for (let round = 0; round < 30; round++) {
      const { header } = await both[1].client.kv.range(everything)
      const seed = (fc.readConfigureGlobal().seed ?? Date.now()) + round
      const calls = await fc.sample(randomCalls(Number(header.revision)), { numRuns: 20, seed })
      for (const call of calls) await expectSame(call)
    }
    await expectSame(rpc('put', { key: Buffer.from('last') }))
    const events = streams.map(async (stream) => {
      using _ = stream
      const all = []
      while (String(all.at(-1)?.kv.key) !== 'last') all.push(...(await stream.next()).events)
      return comparable(all)
    })
    expect(await events[0]).toEqual(await events[1])
  })
})
