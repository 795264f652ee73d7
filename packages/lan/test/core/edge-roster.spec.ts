import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { mergeRosters, ROSTER_NODES_MAX, rosterNews } from '../../src/core/edge-roster.ts'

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
