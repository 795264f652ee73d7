import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { MEMBERS_MAX } from '../../src/constants.ts'
import { ABSENT_MS, Absences } from '../../src/core/absences.ts'
import { faultsMaxOf } from '../../src/core/members.ts'

const nodes = (count: number): NodeId[] =>
  Array.from({ length: count }, (_, at) => `${at}` as NodeId)
const GONE = '0' as NodeId

/** Returns the state after the log had these member counts while one member was unreachable. */
function after(...counts: number[]): Absences {
  const absences = new Absences()
  for (const count of counts) absences.observe(nodes(count), (node) => node !== GONE, 0)
  return absences
}

const isReplaced = (absences: Absences, membersCount: number, fullNodesCount = membersCount) =>
  absences.isReplaced(GONE, { membersCount, fullNodesCount }, ABSENT_MS)

it('counts a member as absent only after an uninterrupted period', () => {
  const absences = after(4, 5)
  const counts = { membersCount: 5, fullNodesCount: 5 }
  expect([absences.absent(ABSENT_MS - 1), absences.absent(ABSENT_MS)]).toEqual([[], [GONE]])
  expect(absences.isReplaced(GONE, counts, ABSENT_MS - 1)).toBe(false)
  expect(absences.isReplaced('1' as NodeId, counts, ABSENT_MS)).toBe(false)
  absences.observe(nodes(5), () => true, 1)
  absences.observe(nodes(5), (node) => node !== GONE, 2)
  expect(absences.absent(ABSENT_MS)).toEqual([])
})

it('replaces an absent member only if another was added during its absence', () => {
  expect(isReplaced(after(4, 5), 5)).toBe(true)
  expect(isReplaced(after(5, 4, 5), 5)).toBe(true)
  expect(isReplaced(after(5), 5)).toBe(false)
  expect(isReplaced(after(5, 6, 5), 5)).toBe(false)
})

it('never tolerates fewer faulty nodes than before, or than all full nodes would', () => {
  for (let members = 2; members <= MEMBERS_MAX; members++) {
    for (let full = 1; full <= MEMBERS_MAX; full++) {
      const isSafe = faultsMaxOf(members - 1) >= Math.max(faultsMaxOf(members), faultsMaxOf(full))
      expect([members, full, isReplaced(after(members - 1, members), members, full)]).toEqual([
        members,
        full,
        isSafe,
      ])
    }
  }
})
