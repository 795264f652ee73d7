/**
 * Simulates an operator who changes the members of a store, and who knows one rule: wait for
 * `ready()` before you stop the next member. Every stop is a power cut. The changes are rolling
 * restarts, emptied directories, and new lists that grow, shrink or replace. At the end, a member
 * fails for good and is replaced.
 *
 * The invariants: no acknowledged write is lost; three or more voters serve while any one member is
 * stopped; a member is removed only when a majority of the voters have a list without it, and after
 * its replicas have moved; every `ready()` resolves; and after the last one, the members that have
 * left can all be destroyed at once.
 */
import assert from 'node:assert/strict'
import type { Random } from '@mycelium/interface'
import { chooseSwarm, createWorld, type SimulationResult } from '@mycelium/simulator'
import { Deployment, lifeOf } from './lists/deployment.ts'
import type { Member } from './lists/member.ts'

export const name = 'lists'

const CHANGES = 4
/** A successor gets the vote of a failed member only after that has been silent for 60 s. */
const REPLACE_MS_MAX = 120_000
const SIZES = [1, 1, 2, 3, 3, 3, 4, 5, 5, 6] as const

export async function simulate(seed: number): Promise<SimulationResult> {
  const world = createWorld({ seed })
  const has = chooseSwarm(world, ['slow disks', 'slow network'])
  if (has.has('slow network')) world.network.setFaults({ delayMsMax: 80 })
  const deployment = new Deployment(world, has.has('slow disks') ? 100 : 5)
  let members = deployment.members.slice(0, 3)
  members[0]?.found()
  for (const member of members) member.start(members.map(({ node }) => node))
  for (const member of members) await untilReady(deployment, member)
  for (let count = 0; count < CHANGES; count++) {
    const next = nextMembers(deployment, members)
    await change(deployment, { from: members, to: next })
    members = next
    if (members.length >= 3) await emptyOne(deployment, members)
  }
  if (members.length >= 3) await replaceFailed(deployment, members)
  return world.result()
}

function shuffled<T>(random: Random, items: readonly T[]): T[] {
  const keyed = items.map((item) => ({ item, key: random.below(2 ** 20) }))
  return keyed.sort((one, other) => one.key - other.key).map(({ item }) => item)
}

/** The new list keeps a member, because members that are all new would found another store. */
function nextMembers({ world: { random }, members }: Deployment, now: readonly Member[]): Member[] {
  const [kept, ...rest] = shuffled(random, now) as [Member, ...Member[]]
  const spare = members.filter((one) => !now.includes(one))
  const others = random.below(2) === 0 ? [...rest, ...spare] : shuffled(random, [...rest, ...spare])
  return [kept, ...others].slice(0, SIZES[random.below(SIZES.length)])
}

async function untilReady(deployment: Deployment, member: Member, msMax?: number): Promise<void> {
  await deployment.during(`ready() of ${member.node}`, lifeOf(member).ready(), msMax)
}

async function change(
  deployment: Deployment,
  { from, to }: { readonly from: readonly Member[]; readonly to: readonly Member[] },
): Promise<void> {
  const { random, coverage } = deployment.world
  const list = to.map(({ node }) => node)
  const [staying, leaving] = [true, false].map((stays) =>
    from.filter((one) => to.includes(one) === stays),
  ) as [Member[], Member[]]
  const added = to.filter((one) => !from.includes(one))
  coverage.hit(
    `${added.length > 0 ? 'some' : 'none'} added, ${leaving.length > 0 ? 'some' : 'none'} left`,
  )
  if (from.length >= 3 && to.length === 1) coverage.hit('shrunk to one')
  // The members that leave need the new list only if the others are no majority.
  const areEnough = 2 * (deployment.voters.length - leaving.length) > deployment.voters.length
  const restarted = areEnough && random.below(2) === 0 ? staying : from
  for (const member of added) member.start(list)
  for (const member of shuffled(random, restarted)) {
    deployment.crash(member)
    const other = staying.find((one) => one !== member && deployment.voters.includes(one.node))
    if (other && deployment.voters.length >= 3 && random.below(2) === 0) {
      await deployment.expectService(other)
    }
    member.start(list)
    await untilReady(deployment, member)
  }
  for (const member of leaving) {
    assert.ok(!deployment.replicas.includes(member.node), `${member.node} is not removed`)
    deployment.destroy(member)
  }
  for (const member of added) await untilReady(deployment, member)
  await deployment.expectService(to[0] as Member)
}

async function emptyOne(deployment: Deployment, members: readonly Member[]): Promise<void> {
  const [lost, next, left] = shuffled(deployment.world.random, members) as [Member, Member, Member]
  deployment.destroy(lost)
  lost.start(lost.list)
  await untilReady(deployment, lost)
  deployment.crash(next)
  await deployment.expectService(left)
  next.start(next.list)
  await untilReady(deployment, next)
}

async function replaceFailed(deployment: Deployment, members: readonly Member[]): Promise<void> {
  const [failed, ...others] = shuffled(deployment.world.random, members) as [Member, ...Member[]]
  const successor = deployment.members.find((one) => !members.includes(one)) as Member
  const list = [...others, successor].map(({ node }) => node)
  if (deployment.voters.length === 3) deployment.world.coverage.hit('one of three voters failed')
  deployment.destroy(failed)
  successor.start(list)
  for (const member of others) {
    deployment.crash(member)
    member.start(list)
    await untilReady(deployment, member, REPLACE_MS_MAX)
  }
  assert.ok(!deployment.replicas.includes(failed.node), `${failed.node} is not removed`)
  await untilReady(deployment, successor)
  deployment.crash(others[0] as Member)
  await deployment.expectService(successor)
}
