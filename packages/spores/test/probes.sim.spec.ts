/** Times elections in virtual time, on real replicas whose connections do not end. */
import { createWorld } from '@mycelium/simulator'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { describe, expect, it } from 'vitest'
import { Garden } from '../sim/pair/garden.ts'
import type { Machine } from '../sim/pair/machine.ts'

const SEEDS = Array.from({ length: shortOrLong(2, 40) }, (_, index) => index + 1)
const LEASE = { ttlMs: 5_000, record: new Uint8Array() }
/** The election timeout, before which only probes can start an election. */
const ELECTION_MS = 1_000

interface Group {
  readonly garden: Garden
  readonly leader: Machine
  readonly followers: readonly [Machine, ...Machine[]]
}

/** Forms three voters, or two with a witness, on a local network. All have a lease link. */
async function form(seed: number, machines: 2 | 3): Promise<Group> {
  const world = createWorld({ seed })
  world.network.setFaults({ delayMsMax: 1 })
  const garden = new Garden(world, {
    hasProbes: true,
    hasSpare: machines === 3,
    syncMsMax: 2,
    loadMsMax: 2_000,
  })
  for (const place of garden.places) place.answerMs = 5
  for (const machine of garden.machines) machine.start()
  const isVoter = ({ raftId }: Machine): boolean => garden.voters.includes(raftId)
  if (machines === 2) await garden.whole()
  else await garden.until('three voters', () => garden.machines.every(isVoter))
  for (const machine of garden.machines) await grantMs(garden, machine)
  await garden.run(1_000 + world.random.below(3_000))
  const { leader } = garden
  const [follower, ...more] = garden.machines.filter((one) => one !== leader)
  if (leader === undefined || follower === undefined) throw new Error('nobody leads')
  return { garden, leader, followers: [follower, ...more] }
}

/** Returns how long a machine waits for a new lease. */
async function grantMs(garden: Garden, { life, node }: Machine): Promise<number> {
  if (life === undefined) throw new Error('the machine is off')
  const { clock } = garden.world
  const askedAt = clock.now()
  const granted = life.leases.acquire(`${node}/${askedAt}`, LEASE)
  return await garden.during(granted.then(() => clock.now() - askedAt))
}

function electionsOf({ life }: Machine): unknown {
  return life?.replica.probes?.elections
}

describe.each(SEEDS)('with probes, seed %d', (seed) => {
  it('two of three voters get leases within 350 ms of a power cut of the leader', async () => {
    const { garden, leader, followers } = await form(seed, 3)
    leader.crash()
    const clock = garden.world.clock
    const cutAt = clock.now()
    const grants = followers.map(async ({ life, node }) => {
      await life?.leases.acquire(node, LEASE)
      return clock.now() - cutAt
    })
    expect(Math.max(...(await garden.during(Promise.all(grants))))).toBeLessThanOrEqual(350)
    expect(followers.map(electionsOf)).toContainEqual({ started: 1, needless: 0 })
  })

  it('a paused leader keeps its election timeout', async () => {
    const { garden, leader, followers } = await form(seed, 3)
    leader.process?.pause()
    expect(await grantMs(garden, followers[0])).toBeGreaterThan(ELECTION_MS - 200)
    expect(followers.map(electionsOf)).toEqual(followers.map(() => ({ started: 0, needless: 0 })))
  })

  it('one wrong verdict deposes nobody, and is counted', async () => {
    const { garden, leader, followers } = await form(seed, 3)
    const before = leader.life?.replica.raft.state
    followers[0].life?.probes.misjudge()
    await garden.run(ELECTION_MS)
    expect(leader.life?.replica.raft.state).toEqual(before)
    expect(electionsOf(followers[0])).toEqual({ started: 1, needless: 1 })
  })

  it.each([
    ['leader', 450],
    ['follower', 350],
  ])('a pair that loses its %s grants a lease within %d ms', async (role, msMax) => {
    const { garden, leader, followers } = await form(seed, 2)
    const [dead, left] = role === 'leader' ? [leader, followers[0]] : [followers[0], leader]
    dead.crash()
    expect(await grantMs(garden, left)).toBeLessThanOrEqual(msMax)
  })

  it('the follower of a pair waits as long as ever for a paused leader', async () => {
    const { garden, leader, followers } = await form(seed, 2)
    leader.process?.pause()
    expect(await grantMs(garden, followers[0])).toBeGreaterThan(ELECTION_MS)
  })

  it('the leader of a pair goes on when only the link is cut', async () => {
    const { garden, leader } = await form(seed, 2)
    const before = leader.life?.replica.raft.state
    garden.part()
    expect(await grantMs(garden, leader)).toBeLessThanOrEqual(350)
    await garden.run(3 * ELECTION_MS)
    expect(leader.life?.replica.raft.state).toEqual(before)
  })
})
