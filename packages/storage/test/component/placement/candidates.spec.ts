import type { NodeId } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, test } from 'vitest'
import { findCandidates } from '../../../src/component/placement/candidates.ts'
import { MEASURED_MAX } from '../../../src/core/placement/placement.ts'
import type { KnownNode } from '../../../src/core/placement/plan-volume.ts'

const all = Array.from({ length: 1_000 }, (_, index) => `n${index}` as NodeId)
const KNOWN = { nodeClass: 'sclerotium', presence: 'reached', takesCopies: true, zone: '' } as const

test.for([
  ['one batch if it has room', 0, MEASURED_MAX],
  ['a second batch if the first is full', MEASURED_MAX, 2 * MEASURED_MAX],
] as const)('of 1,000 nodes, a new volume asks %s', async ([, fullCount, askedCount]) => {
  const asked: NodeId[] = []
  const members = {
    all,
    trust: { scoreOf: () => 1, domainOf: (node: NodeId) => node },
    describe: (nodes: readonly NodeId[]): KnownNode[] =>
      [...new Set(nodes)].map((node) => ({ ...KNOWN, node, freeBytes: Infinity, load: 0 })),
    measure: async (nodes: readonly KnownNode[]) =>
      nodes.map((one) => ({ ...one, freeBytes: asked.push(one.node) > fullCount ? 2 ** 30 : 0 })),
  }
  const clock = createVirtualClock()
  const wish = { sizeBytes: 2 ** 20, copies: 3, prefer: all.slice(-1) }
  const deps = { clock, random: createSystemRandom(), members }
  await Promise.all([
    findCandidates(deps, wish, new AbortController().signal),
    clock.advance(5_000),
  ])
  expect([asked[0], asked.length]).toEqual([all.at(-1), askedCount])
})
