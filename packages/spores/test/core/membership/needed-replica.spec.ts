import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { MemberView } from '../../../src/core/protocol/model.ts'
import { whyReplicaIsNeeded } from '../../../src/core/membership/needed-replica.ts'

/** Each case lists the members as `node:role`, with `!` after a silent one. It asks about `a`. */
it.each([
  ['b:leader', undefined],
  ['a:leader', 'last-replica'],
  ['a:leader b:learner!', 'last-replica'],
  ['a:leader b:learner', undefined],
  ['a:learner b:leader', undefined],
  ['a:voter b:leader', 'needed-voter'],
  ['a:voter b:leader c:voter', 'needed-voter'],
  ['a:voter b:leader c:voter d:learner!', 'needed-voter'],
  ['a:voter b:leader c:voter d:learner', undefined],
])('%s: %s', (text, expected) => {
  const members = text.split(' ').map((word): MemberView => {
    const [node = '', role] = word.replace('!', '').split(':')
    const isActive = !word.endsWith('!')
    return { raftId: node, node: node as NodeId, role: role as MemberView['role'], isActive }
  })
  expect(whyReplicaIsNeeded({ members }, 'a' as NodeId)).toBe(expected)
})
