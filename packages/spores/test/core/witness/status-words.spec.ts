/** Tests the wording of the shared state's status. */
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import type { MemberView } from '../../../src/core/protocol/model.ts'
import { describeLimit, describeQuorum } from '../../../src/core/witness/status-words.ts'

const view = (roles: string, silent: readonly number[] = []) => {
  const members = [...roles].map((role, at): MemberView => {
    const node = `n${at}` as NodeId
    const is = role === 'l' ? 'leader' : role === 'v' ? 'voter' : 'learner'
    return { raftId: `${node}/d`, node, role: is, isActive: !silent.includes(at), lag: 0 }
  })
  const leader = members.find(({ role }) => role === 'leader')?.node
  return { members, ...(leader !== undefined && { leader }) }
}

it.each([
  ['l', [], '1 voter, tolerates 0 failures'],
  ['ln', [], '1 voter, tolerates 0 failures: without a witness, only one of two nodes votes'],
  ['lnn', [], '1 voter, tolerates 0 failures'],
  ['lvv', [], '3 voters, tolerates 1 failure'],
  ['lvv', [2], '3 voters, 1 unreachable, tolerates 0 more failures'],
  ['lvvvv', [1], '5 voters, 1 unreachable, tolerates 1 more failure'],
  ['lvvvv', [1, 2], '5 voters, 2 unreachable, tolerates 0 more failures'],
  ['lvvn', [3], '3 voters, tolerates 1 failure'],
  ['vvv', [], 'no leader: 2 of 3 needed'],
] as const)('roles %s with %j unreachable: %s', (roles, silent, words) => {
  expect(describeQuorum(view(roles, silent), 'member')).toBe(words)
})

it('describes the status of nodes that are not members', () => {
  expect(describeQuorum(view('lvv'), 'waiting')).toBe('waiting to be added as a replica')
  expect(describeQuorum(view('lvv'), 'removed')).toBe(
    'was removed: mycelium members add NODE lets it rejoin',
  )
})

it.each(['waiting', 'split'] as const)('names a restore with its argument: %s', (why) => {
  expect(describeLimit({ why }, String)).toContain('mycelium kv restore --from-disk')
})
