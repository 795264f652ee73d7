import type { NodeId } from '@mycelium/interface'
import { createSeededRandom } from '@mycelium/simulator'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Entry } from '../../../src/core/discovery/entry.ts'
import { GossipCore } from '../../../src/core/discovery/gossip-core.ts'
import { ENTRIES_MAX, type Report } from '../../../src/core/discovery/gossip-model.ts'

const TIME = { now: 0, unixMs: 1_000 }
const CONTENT = { epoch: 0, addresses: [], nodeType: '', cores: 0, memoryBytes: 0, services: [] }
const [SELF, PEER] = ['self', 'peer'] as [NodeId, NodeId]

/** The bytes are the node's number, the version, and a variant of the content. */
function entryIn(bytes: Uint8Array): Entry {
  const [high = 0, low = 0, version = 0] = bytes
  return { ...CONTENT, node: `node-${high * 256 + low}` as NodeId, version, bytes }
}

function reportOf(node: number, version: number, variant = 0, isAway = false): Report {
  const entry = entryIn(Uint8Array.of(node >> 8, node & 255, version, variant))
  return { ...entry, ...(isAway && { awayMs: 0 }) }
}

function coreAfter(reports: readonly Report[]): GossipCore {
  const core = new GossipCore(
    {
      ...{ self: SELF, random: createSeededRandom(1), isMember: () => true, verify: entryIn },
      sign: (version) => ({ ...CONTENT, node: SELF, version, bytes: Uint8Array.of(0) }),
    },
    { content: CONTENT, meshNodesMax: 32 },
    TIME,
  )
  core.step({ type: 'message', from: PEER, message: { type: 'reports', reports } }, TIME)
  return core
}

/** Returns the entries, and the hashes that also cover the claims. */
function bookAfter(reports: readonly Report[]): unknown {
  const core = coreAfter(reports)
  const entries = core.entries.toSorted((one, other) => one.node.localeCompare(other.node))
  return { entries, hashes: core.step({ type: 'up', peer: PEER }, TIME) }
}

it('the book depends neither on the order of reports nor on repetitions', async () => {
  const report = fc
    .tuple(fc.nat(3), fc.nat(3), fc.nat(1), fc.boolean())
    .map((one) => reportOf(...one))
  const orders = fc.array(report).chain((reports) => {
    const twice = [...reports, ...reports]
    return fc.tuple(fc.constant(reports), fc.shuffledSubarray(twice, { minLength: twice.length }))
  })
  await fc.assert(
    fc.property(orders, ([one, other]) => void expect(bookAfter(other)).toEqual(bookAfter(one))),
  )
})

it('a full book makes room for a live node only by forgetting an unreachable one', () => {
  const full = Array.from({ length: ENTRIES_MAX - 1 }, (_, node) =>
    reportOf(node, 1, 0, node === 7),
  )
  const [first, second] = [reportOf(ENTRIES_MAX, 1), reportOf(ENTRIES_MAX + 1, 1)]
  const core = coreAfter([...full, first, second])
  expect(core.entries).toHaveLength(ENTRIES_MAX)
  const states = ['node-7' as NodeId, first.node, second.node].map((node) => core.stateOf(node))
  expect(states).toEqual([undefined, 'alive', undefined])
})
