import type { NodeId } from '@mycelium/interface'
import type { MembershipChange } from '@mycelium/raft/core'
import { expect, it } from 'vitest'
import {
  type GroupStatus,
  LeaderMembership,
} from '../../../src/core/membership/leader-membership.ts'
import { PrimaryState } from '../../../src/core/state/primary-state.ts'

const MEMBERSHIP = {
  voters: ['a/1'],
  votersOutgoing: [],
  learners: ['b/1', 'c/1'],
  learnersNext: [],
  autoLeave: false,
}

/** Returns the changes made by a leader whose two learners have acknowledged index `match`. */
function changes(match: number): readonly MembershipChange[] {
  const made: MembershipChange[] = []
  // A learner that was just added counts as active.
  const learner = { match, isActive: true }
  const progress = new Map([
    ['a/1', { match: 9, isActive: true }],
    ['b/1', learner],
    ['c/1', learner],
  ])
  const status: GroupStatus = {
    self: 'a/1',
    isLeader: true,
    term: 1,
    leader: 'a/1',
    lastIndex: 9,
    membership: MEMBERSHIP,
    progress,
  }
  const leaderLeases = new LeaderMembership(
    {
      group: '0.0123456789abcdef',
      state: new PrimaryState(),
      status: () => status,
      items: () => [],
    },
    { change: (change) => void made.push(change), handOver: () => {} },
    { votersMax: 3, replaceAfterMs: 1_000 },
  )
  for (const node of ['a', 'b', 'c']) {
    leaderLeases.attach(node as NodeId, { raftId: `${node}/1`, maySteer: true, uptimeMs: 1 }, 0)
  }
  leaderLeases.tick(0)
  return made
}

it('a learner is promoted to voter when it has caught up', () => {
  expect(changes(8)).toEqual([
    {
      transition: 'auto',
      changes: [
        { type: 'add-voter', id: 'b/1' },
        { type: 'add-voter', id: 'c/1' },
      ],
    },
  ])
})

it('a learner that has never responded is not promoted, however short the log is', () => {
  expect(changes(0)).toEqual([])
})
