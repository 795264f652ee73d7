import { afterEach, describe, expect, it } from 'vitest'
import type { MembershipChange, SingleChange } from '../src/index.ts'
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

function change(...changes: SingleChange[]): MembershipChange {
  return { transition: 'auto', changes }
}

describe('membership', () => {
  it('adds a learner, promotes it to voter, and removes another voter', async () => {
    const group = await started({ nodes: 4, voters: 3 })
    const leader = await group.leader()
    const spare = group.node(3)
    await leader.member.propose(bytes('x'))
    await leader.member.proposeChange(change({ type: 'add-learner', id: spare.id }))
    await group.until(() => spare.machine.texts.length === 1)
    expect(spare.member.status().membership.learners).toEqual([spare.id])
    await leader.member.proposeChange(change({ type: 'add-voter', id: spare.id }))
    const [gone] = group.others(leader) as [TestNode]
    const seen: number[] = []
    spare.member.addEventListener('membership', ({ detail }) => {
      seen.push(detail.membership.voters.length)
    })
    const { index } = await leader.member.proposeChange(change({ type: 'remove', id: gone.id }))
    expect(leader.member.status()).toMatchObject({ applied: index })
    await group.until(() => seen.length > 0)
    expect(leader.member.status().membership.voters).toEqual(
      group.nodes.filter((node) => node !== gone).map(({ id }) => id),
    )
    expect(seen.at(-1)).toBe(3)
  })

  it('a new member gets its entries before the next heartbeat', async () => {
    const group = await started({ nodes: 4, voters: 3 })
    const leader = await group.leader()
    const spare = group.node(3)
    const read = spare.member.readIndex()
    await leader.member.propose(bytes('x'))
    const before = group.clock.now()
    await leader.member.proposeChange(change({ type: 'add-learner', id: spare.id }))
    await group.until(() => spare.machine.texts.length === 1)
    expect(group.clock.now()).toBe(before)
    await group.during(read)
  })

  it.each(['follower', 'leader'])('a removed %s drops reads until it is back', async (role) => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [gone] = role === 'leader' ? [leader] : (group.others(leader) as [TestNode])
    await leader.member.propose(bytes('x'))
    await leader.member.proposeChange(change({ type: 'remove', id: gone.id }))
    const dropped = { code: 'ERR_RAFT_READ_DROPPED' }
    await expect(group.during(gone.member.readIndex())).rejects.toMatchObject(dropped)
    await expect(gone.member.readIndex()).rejects.toMatchObject(dropped)
    const { member } = await group.leader()
    await member.propose(bytes('y'))
    await member.proposeChange(change({ type: 'add-learner', id: gone.id }))
    await group.until(() => gone.machine.texts.length === 2)
    await group.during(gone.member.readIndex())
  })

  it('changes several voters at once, leaving joint consensus explicitly', async () => {
    const group = await started({ nodes: 5, voters: 3 })
    const leader = await group.leader()
    const [old] = group.others(leader) as [TestNode]
    const [one, two] = [group.node(3).id, group.node(4).id]
    await leader.member.proposeChange({
      transition: 'explicit',
      changes: [
        { type: 'add-voter', id: one },
        { type: 'add-voter', id: two },
        { type: 'remove', id: old.id },
      ],
    })
    expect(leader.member.status().membership.votersOutgoing).toHaveLength(3)
    await leader.member.proposeChange(change())
    const { votersOutgoing, voters } = leader.member.status().membership
    expect([votersOutgoing, voters.length]).toEqual([[], 4])
    expect(await leader.member.propose(bytes('x'))).toBe(1)
  })

  it('refuses an invalid change, and a second change while the first is pending', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    const none = change(...group.nodes.map(({ id }) => ({ type: 'remove', id }) as const))
    const code = 'ERR_RAFT_MEMBERSHIP_CHANGE'
    await expect(leader.member.proposeChange(none)).rejects.toMatchObject({ code })
    const outcomes = await Promise.allSettled([
      leader.member.proposeChange(change({ type: 'add-learner', id: 'p/1' })),
      leader.member.proposeChange(change({ type: 'add-learner', id: 'q/1' })),
      leader.member.propose(bytes('y')),
    ])
    expect(outcomes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled'])
  })

  it('a leader that removes itself is succeeded by another member', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.proposeChange(change({ type: 'remove', id: leader.id }))
    const others = group.others(leader)
    await group.until(() => others.some(({ member }) => member.state.role === 'leader'))
    const next = others.find(({ member }) => member.state.role === 'leader') as TestNode
    expect(await next.member.propose(bytes('x'))).toBe(1)
    expect(next.member.status().membership.voters).toEqual(others.map(({ id }) => id))
  })
})

describe('a late joiner', () => {
  const init = { snapshotEntries: 20, keptEntries: 2 }
  const padding = 'x'.repeat(1_000)

  it('is sent a snapshot in chunks, and then the entries added meanwhile', async () => {
    const group = await started({ nodes: 4, voters: 3, init, messageBytesMax: 4_096 })
    const leader = await group.leader()
    const spare = group.node(3)
    const texts = Array.from({ length: 90 }, (_, at) => `${at}${padding}`)
    for (const text of texts) await leader.member.propose(bytes(text))
    await group.until(() => leader.member.stats.snapshotsTaken > 2)
    const joined = leader.member.proposeChange(change({ type: 'add-learner', id: spare.id }))
    let count = 0
    while (spare.member.stats.snapshotsReceived === 0) {
      await leader.member.propose(bytes(`later ${count++}`))
      await group.clock.advance(10)
    }
    await joined
    await group.until(() => spare.machine.texts.length === 90 + count)
    expect(spare.machine.texts).toEqual(leader.machine.texts)
    expect(leader.member.stats).toMatchObject({ snapshotsSent: 1 })
    // The snapshot of 90 kB is sent in chunks of 4 kB.
    expect(leader.transport.requests).toBeGreaterThan(20)
    expect(spare.disk.records.some(({ snapshot }) => snapshot !== undefined)).toBe(true)
    await group.kill(spare)
    await group.restart(spare)
    await group.until(() => spare.machine.texts.length === 90 + count)
  })

  it('is sent the snapshot again if the connection drops midway', async () => {
    const group = await started({ nodes: 4, voters: 3, init, messageBytesMax: 4_096 })
    const leader = await group.leader()
    const spare = group.node(3)
    for (let at = 0; at < 60; at++) await leader.member.propose(bytes(`${at}${padding}`))
    await group.until(() => leader.member.stats.snapshotsTaken > 1)
    const { requests } = leader.transport
    leader.member.proposeChange(change({ type: 'add-learner', id: spare.id })).catch(() => {})
    let isCut = false
    const request = leader.transport.request.bind(leader.transport)
    leader.transport.request = async (...question) => {
      if (leader.transport.requests > requests + 5 && !isCut) {
        isCut = true
        group.disconnect(leader, spare)
      }
      return await request(...question)
    }
    await group.until(() => isCut)
    await group.clock.advance(300)
    expect(spare.machine.texts).toEqual([])
    group.network.connect(leader.name, spare.name)
    await group.until(() => spare.machine.texts.length === 60)
    expect(spare.member.stats.snapshotsReceived).toBe(1)
  })
})
