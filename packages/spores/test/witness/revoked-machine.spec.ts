/** A machine of a pair is revoked, and goes on running with access to the witness. */
import { expect, it } from 'vitest'
import { expectNoWrite, whole } from './pair-kit.ts'

it.each([false, true])(
  'the other takes the vote before a leader (probes: %s)',
  async (hasProbes) => {
    const { garden, leader, follower } = await whole({ hasProbes })
    follower.revoked.add(leader.node)
    garden.world.network.partition([])
    await garden.writes(follower)
    await expectNoWrite(garden, leader)
  },
)

it('a machine that knows of its revocation leaves the vote for the other', async () => {
  const { garden, leader, follower, records } = await whole()
  const before = records()
  leader.revoked.add(leader.node)
  follower.crash()
  await garden.run(1_000)
  await expectNoWrite(garden, leader)
  expect(records()).toBe(before)
  garden.world.network.partition([])
  follower.start()
  await garden.writes(follower)
})
