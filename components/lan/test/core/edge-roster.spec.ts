import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  mayClaimPorts,
  mergeRosters,
  type NodeList,
  pruneRoster,
  ROSTER_NODES_MAX,
  rosterNews,
  unlistedMembers,
} from '../../src/core/edge-roster.ts'

const [ann, bob, cat] = ['ann', 'bob', 'cat'] as [NodeId, NodeId, NodeId]
const NONE = { fullNodes: [], members: [], revoked: [] }

it('keeps a revoked node out, whatever a lagging full node says later', () => {
  const before = { ...NONE, fullNodes: [ann, bob], members: [bob, cat] }
  const revoked = mergeRosters(before, { ...NONE, revoked: [bob] })
  expect(mergeRosters(revoked, before)).toEqual({
    fullNodes: [ann],
    members: [cat],
    revoked: [bob],
  })
})

it('forgets the oldest nodes beyond its limit', () => {
  const members = Array.from({ length: ROSTER_NODES_MAX }, (_, at) => `${at}` as NodeId)
  const merged = mergeRosters({ ...NONE, members }, { ...NONE, members: [cat] })
  expect(merged.members).toEqual([...members.slice(1), cat])
})

it('has news only until the edge has merged them', () => {
  const theirs = { ...NONE, fullNodes: [ann, bob] }
  const own = { fullNodes: [ann, bob], members: [cat], isRevoked: (node: NodeId) => node === bob }
  const news = rosterNews(theirs, own)
  expect(news).toEqual({ fullNodes: [], members: [cat], revoked: [bob] })
  expect(rosterNews(mergeRosters(theirs, news!), own)).toBeUndefined()
})

const listOf = (list: Partial<NodeList>): NodeList => ({ ...NONE, gateways: [], ...list })
const BOTH = { ...NONE, fullNodes: [ann, bob], members: [cat] }
const OF_ANN = listOf({ fullNodes: [ann, bob] })

it('keeps a member only while a connected full node lists it, or has no list', () => {
  const lists = new Map<NodeId, NodeList | undefined>([[ann, OF_ANN]])
  expect(pruneRoster(BOTH, lists, ann)).toEqual({ ...BOTH, members: [] })
  expect(pruneRoster(BOTH, lists.set(bob, undefined), ann)).toEqual(BOTH)
  expect(unlistedMembers(BOTH, lists)).toEqual([cat])
  expect(pruneRoster(BOTH, lists.set(bob, listOf({ members: [cat] })), ann)).toEqual(BOTH)
  expect(unlistedMembers(BOTH, lists)).toEqual([])
})

it('drops a full node that only lists itself, with its members', () => {
  const lists = new Map([
    [ann, listOf({ fullNodes: [ann] })],
    [bob, listOf({ fullNodes: [bob], members: [bob, cat] })],
  ])
  expect(pruneRoster(BOTH, lists, ann)).toEqual({ ...NONE, fullNodes: [ann] })
})

it('lets only gateways claim ports, once a full node names any', () => {
  const lists = new Map([[cat, listOf({ gateways: [cat] })]])
  expect(mayClaimPorts(BOTH, lists, bob)).toBe(true)
  lists.set(ann, listOf({ gateways: [bob] }))
  expect([bob, cat].map((node) => mayClaimPorts(BOTH, lists, node))).toEqual([true, false])
})
