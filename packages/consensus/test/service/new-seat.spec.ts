import { expect, test } from 'vitest'
import { MEMBER_CHANGES_MAX } from '../../src/constants.ts'
import { createSeat, encodeMemberChange } from '../../src/index.ts'
import { checkNewSeat } from '../../src/service/new-seat.ts'
import { Group } from '../group-kit.ts'

test("a member that has used its share of seats leaves another's share whole", async () => {
  const group = await new Group(2).start()
  const [own, other] = group.machines.map((machine) => ({
    ...encodeMemberChange({ type: 'seat', seat: createSeat(machine) }),
    proposer: machine.node,
  }))
  const { certificate } = await group.run(group.at(0).decide(own!))
  const after = (length: number) => ({
    genesis: group.genesis,
    changes: Array.from({ length }, () => certificate),
  })
  const share = MEMBER_CHANGES_MAX / 2
  expect(() => checkNewSeat(own!, after(share - 1))).not.toThrow()
  expect(() => checkNewSeat(own!, after(share))).toThrow(`its vote key ${share} times`)
  expect(() => checkNewSeat(other!, after(share))).not.toThrow()
})
