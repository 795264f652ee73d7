import { afterEach, describe, expect, it } from 'vitest'
import { bytes, TestGroup, type TestNode } from './member-group.ts'

const groups: TestGroup[] = []
async function started(init: ConstructorParameters<typeof TestGroup>[0]): Promise<TestGroup> {
  const group = new TestGroup(init)
  groups.push(group)
  await group.start()
  return group
}

afterEach(async () => {
  await Promise.all(groups.splice(0).map((group) => group.stop()))
})

/** Returns the milliseconds until another member is the leader. */
async function replaced(group: TestGroup, old: TestNode): Promise<number> {
  const from = group.clock.now()
  const others = group.others(old)
  await group.until(() => others.some(({ member }) => member.state.role === 'leader'))
  return group.clock.now() - from
}

/** These tests use the defaults: a heartbeat of 100 ms and an election timeout of 1 to 2 s. */
describe('when the leader fails', () => {
  for (const nodes of [3, 5]) {
    it(`and its connections close, ${nodes} nodes replace it within two heartbeats`, async () => {
      const group = await started({ nodes })
      const leader = await group.leader()
      await leader.member.propose(bytes('x'))
      await group.clock.advance(1_000)
      await group.kill(leader)
      expect(await replaced(group, leader)).toBeLessThan(200)
      const next = await group.leader()
      expect(await next.member.propose(bytes('y'))).toBe(2)
    })
  }

  // Both followers campaign before hearing from each other, and must not split the vote.
  it.each([20, 60, 150])('with %i ms latency, failover takes four delays', async (delayMs) => {
    const group = await started({ nodes: 3, delayMs })
    const leader = await group.leader()
    await group.clock.advance(1_000)
    await group.kill(leader)
    // Allow four message delays, plus the wait for a member's turn to campaign.
    expect(await replaced(group, leader)).toBeLessThan(4 * delayMs + 100)
  })

  it('failover takes an election timeout if no connection closes', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await group.clock.advance(1_000)
    leader.transport.filter = () => false
    expect(await replaced(group, leader)).toBeGreaterThan(800)
  })

  it.each([3, 5])('and its disk is the cause, %i nodes replace it at once', async (nodes) => {
    const group = await started({ nodes })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    await group.clock.advance(1_050)
    leader.log.fail(new Error('the disk is full'))
    expect(await replaced(group, leader)).toBeLessThan(100)
    const next = await group.leader()
    expect(await next.member.propose(bytes('y'))).toBe(2)
  })

  it('and its disk fails right after a check of the quorum, it is replaced at once', async () => {
    const group = await started({ nodes: 3, delayMs: 20 })
    const leader = await group.leader()
    await group.clock.advance(500)
    const isHeard = ({ member }: TestNode) =>
      leader.member.status().progress.get(member.id)?.isActive
    for (let ms = 0; group.others(leader).some(isHeard); ms++) {
      expect(ms).toBeLessThan(5_000)
      await group.clock.advance(1)
    }
    leader.log.fail(new Error('the disk is full'))
    expect(await replaced(group, leader)).toBeLessThan(200)
  })

  it('a member with a longer log soon wins if the first candidate cannot', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [first, second] = group.others(leader) as [TestNode, TestNode]
    await leader.member.propose(bytes('x'))
    await group.clock.advance(1_000)
    // Only the follower whose name sorts second receives the last entry.
    leader.transport.filter = ({ type, to }) => type !== 'append' || to === second.id
    await leader.member.propose(bytes('y'))
    await group.clock.advance(10)
    await group.kill(leader)
    expect(await replaced(group, leader)).toBeLessThan(200)
    expect(second.member.state.role).toBe('leader')
    await group.until(() => first.machine.texts.length === 2)
  })

  it('its unfinished proposals have an unknown outcome, and may be committed', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    const others = group.others(leader)
    for (const { transport } of others) transport.filter = ({ type }) => type !== 'append-response'
    const proposed = leader.member.propose(bytes('y'))
    const outcome = expect(proposed).rejects.toMatchObject({ code: 'ERR_RAFT_PROPOSAL_UNKNOWN' })
    await group.clock.advance(0)
    for (const other of others) {
      group.disconnect(leader, other)
      other.transport.filter = () => true
    }
    await replaced(group, leader)
    const next = await group.leader()
    for (const other of others) group.network.connect(leader.name, other.name)
    await group.during(outcome)
    await group.until(() => leader.member.state.leader === next.id)
    await group.during(next.member.propose(bytes('z')))
    await group.until(() => leader.machine.texts.at(-1) === 'z')
    expect(leader.machine.texts).toEqual(next.machine.texts)
  })

  it('a leader transfers leadership on request', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    const [next] = group.others(leader) as [TestNode]
    const from = group.clock.now()
    leader.member.transferLeadership(next.id)
    await group.until(() => next.member.state.role === 'leader')
    expect(group.clock.now() - from).toBeLessThan(200)
    await group.until(() => leader.member.state.leader === next.id)
  })
})

describe('a leader that only some members can reach', () => {
  it('is not disrupted by a disconnected follower, which rejoins later', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [alone] = group.others(leader) as [TestNode]
    await group.clock.advance(1_000)
    const { term } = leader.member.state
    group.disconnect(leader, alone)
    await group.clock.advance(10_000)
    expect(alone.member.state.leader).toBeUndefined()
    expect(leader.member.state).toMatchObject({ role: 'leader', term })
    await leader.member.propose(bytes('x'))
    group.network.connect(leader.name, alone.name)
    await group.until(() => alone.machine.texts.length === 1)
    expect(leader.member.state).toMatchObject({ role: 'leader', term })
  })

  it('is not forgotten by followers that only lose their link to each other', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [one, other] = group.others(leader) as [TestNode, TestNode]
    await group.clock.advance(1_000)
    group.disconnect(one, other)
    await group.clock.advance(0)
    for (const { member } of [one, other]) expect(member.state.leader).toBe(leader.id)
  })

  it('steps down when a majority cannot reach it, and another is elected', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    for (const other of group.others(leader)) group.disconnect(leader, other)
    expect(await replaced(group, leader)).toBeLessThan(200)
    await group.until(() => leader.member.state.role !== 'leader')
    expect(leader.member.state.leader).toBeUndefined()
  })

  it('keeps its lease: with leases the others wait for the election timeout', async () => {
    const group = await started({ nodes: 3, init: { reads: 'lease' } })
    const leader = await group.leader()
    await group.clock.advance(1_000)
    await group.kill(leader)
    expect(await replaced(group, leader)).toBeGreaterThan(800)
  })
})
