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

describe('a disk', () => {
  it('that is slow delays neither heartbeats nor their responses', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    await group.clock.advance(1_000)
    const { term } = leader.member.state
    for (const { disk } of group.nodes) disk.delayMs = 20_000
    const proposed = leader.member.propose(bytes('y'))
    const reading = leader.member.readIndex()
    await group.clock.advance(10_000)
    await reading // A read does not need the disk.
    for (const { member } of group.nodes) expect(member.state).toMatchObject({ term })
    expect(leader.member.state.role).toBe('leader')
    await group.until(() => leader.machine.texts.length === 2)
    await proposed
  })

  it('that hangs on the leader delays only what the leader itself applies', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    leader.disk.delayMs = Infinity
    leader.member.submit(bytes('y'), () => {})
    const others = group.others(leader)
    await group.until(() => others.every(({ machine }) => machine.texts.length === 2))
    expect(leader.machine.texts).toEqual(['x'])
    expect(leader.member.state.role).toBe('leader')
  })

  it('that hangs on the leader makes it hand over, and never campaign', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    leader.disk.delayMs = Infinity
    leader.member.submit(bytes('y'), () => {})
    await group.until(() => leader.member.state.role === 'follower')
    expect(await (await group.leader()).member.propose(bytes('z'))).toBe(3)
    const roles: string[] = []
    leader.member.observe({ changed: ({ role }) => roles.push(role) })
    for (const { member } of group.others(leader)) await member.stop()
    await group.clock.advance(10_000)
    expect(roles.filter((role) => role !== 'follower')).toEqual([])
    expect(leader.member.status().isDiskHung).toBe(true)
  })

  it('that hangs on the leader and on one of two followers causes no election', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    const { term } = leader.member.state
    for (const { disk } of [leader, ...group.others(leader).slice(1)]) disk.delayMs = Infinity
    leader.member.submit(bytes('y'), () => {})
    await group.clock.advance(10_000)
    expect(leader.member.state).toMatchObject({ role: 'leader', term })
  })

  it('that hangs on the leader delays nothing with leaderAppliesUnstable', async () => {
    const group = await started({ nodes: 3, init: { leaderAppliesUnstable: true } })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    leader.disk.delayMs = Infinity
    expect(await leader.member.propose(bytes('y'))).toBe(2)
    await leader.member.readIndex()
    for (const { disk } of group.others(leader)) disk.delayMs = Infinity
    leader.member.submit(bytes('z'), () => {})
    await group.clock.advance(5_000)
    expect(leader.machine.texts).toEqual(['x', 'y'])
  })

  it('that hangs on a follower for minutes lets it catch up afterwards', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [follower] = group.others(leader)
    follower!.disk.delayMs = 120_000
    await leader.member.propose(bytes('x'))
    await group.clock.advance(119_000)
    follower!.disk.delayMs = 0
    await leader.member.propose(bytes('y'))
    await group.until(() => follower!.machine.texts.length === 2)
    await group.clock.advance(1_000)
    const { progress, lastIndex } = leader.member.status()
    expect(progress.get(follower!.member.id)?.match).toBe(lastIndex)
  })

  it('that fails stops only its member, which reports the failure', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    await group.clock.advance(1_000)
    const full = Object.assign(new Error('full'), { code: 'ERR_RAFT_DISK_FULL' })
    const told: unknown[] = []
    leader.member.addEventListener('failed', ({ detail }) => told.push(detail.error))
    leader.disk.delayMs = Infinity
    const proposed = leader.member.propose(bytes('y'))
    const outcome = expect(proposed).rejects.toMatchObject({
      code: 'ERR_RAFT_PROPOSAL_UNKNOWN',
      cause: full,
    })
    await group.clock.advance(1)
    leader.log.fail(full)
    const { batches } = leader.transport
    await outcome
    await group.clock.advance(5_000)
    expect(told).toEqual([full])
    expect(leader.member.failed.reason).toBe(full)
    expect(leader.transport.batches).toBe(batches)
    await expect(leader.member.propose(bytes('z'))).rejects.toMatchObject({
      reason: 'not-running',
      cause: full,
    })
    const next = await group.leader()
    await next.member.propose(bytes('z'))
    expect(next.machine.texts.at(-1)).toBe('z')
  })

  it('that has already failed prevents the member from starting', async () => {
    const group = new TestGroup({ nodes: 1 })
    const { log, member } = group.node(0)
    const broken = new Error('broken')
    log.fail(broken)
    await expect(member.start()).rejects.toBe(broken)
  })

  it("holds the group's bootstrap state before the member starts", async () => {
    const group = new TestGroup({ nodes: 1 })
    const { disk, member } = group.node(0)
    disk.delayMs = 500
    let hasStarted = false
    const starting = member.start().then(() => (hasStarted = true))
    await group.clock.advance(499)
    expect([hasStarted, disk.records.length]).toEqual([false, 0])
    await group.clock.advance(1)
    await starting
    expect(disk.records[0]?.snapshot?.membership.voters).toEqual(['node0/disk'])
    await group.stop()
  })

  it('that hangs during bootstrap does not keep the member from stopping', async () => {
    const group = new TestGroup({ nodes: 1 })
    const { disk, member } = group.node(0)
    disk.delayMs = Infinity
    const starting = expect(member.start()).rejects.toThrow('stopped')
    await group.clock.advance(1)
    await member.stop()
    await starting
    await expect(member.start()).rejects.toThrow('after stop')
  })
})

describe('a state machine', () => {
  it('that throws stops its member', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    await group.clock.advance(1_000)
    leader.machine.isBroken = true
    await expect(leader.member.propose(bytes('y'))).rejects.toMatchObject({
      code: 'ERR_RAFT_PROPOSAL_UNKNOWN',
    })
    expect(leader.member.failed.reason).toMatchObject({ message: 'the machine is broken' })
    await group.kill(leader)
    const next = await group.leader()
    expect(next).not.toBe(leader)
    await group.until(() => next.machine.texts.length === 2)
  })

  it('is snapshotted periodically, and the log is compacted', async () => {
    const init = { snapshotEntries: 10, keptEntries: 3, applyCountMax: 4 }
    const group = await started({ nodes: 1, init })
    const node = group.node(0)
    await group.leader()
    const texts = Array.from({ length: 35 }, (_, at) => `${at}`)
    for (const text of texts) await node.member.propose(bytes(text))
    await group.until(() => node.member.stats.snapshotsTaken === 3)
    const { storage } = node.log
    const { index } = storage.snapshot()?.id ?? { index: 0 }
    expect(index).toBeGreaterThan(30)
    expect(storage.firstIndex).toBe(index - 2)
    expect(node.disk.records[0]?.snapshot?.id.index).toBe(index)
    await group.kill(node)
    await group.restart(node)
    await group.leader()
    await node.member.readIndex()
    expect(node.machine.texts).toEqual(texts)
  })
})

describe('a member that lost its disk', () => {
  it('has a new identity, and ignores messages for the old one', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [lost] = group.others(leader) as [TestNode]
    await group.kill(lost)
    Object.assign(lost, { disk: Object.assign(lost.disk, { records: [], diskId: 'new' }) })
    await group.restart(lost, { isFirst: false })
    await leader.member.propose(bytes('x'))
    await group.clock.advance(1_000)
    expect(lost.member.id).toBe(`${lost.name}/new`)
    expect(lost.member.stats.foreignMessages).toBeGreaterThan(0)
    expect(lost.machine.texts).toEqual([])
  })
})
