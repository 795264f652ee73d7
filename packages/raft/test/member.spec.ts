import { getEventListeners } from 'node:events'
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

const textsOf = ({ machine }: TestNode): string => machine.texts.join()
const numbers = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, at) => `${at}`)

describe('a member', () => {
  it('elects a leader with others, and applies concurrent proposals in one order', async () => {
    const group = await started({ nodes: 3 })
    const { member } = await group.leader()
    const answers = await Promise.all(numbers(200).map((text) => member.propose(bytes(text))))
    expect(answers).toEqual(numbers(200).map((_, at) => at + 1))
    await group.until(() => group.nodes.every(({ machine }) => machine.texts.length === 200))
    for (const node of group.nodes) expect(node.machine.texts).toEqual(numbers(200))
  })

  it('batches all proposals of a turn into one append', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('first'))
    await group.clock.advance(1_000)
    const { appends } = leader.log
    const sent = leader.transport.sent.get('append') ?? 0
    await Promise.all(numbers(100).map((text) => leader.member.propose(bytes(text))))
    expect(leader.log.appends - appends).toBe(1)
    // Each follower gets one append with the entries, and one with the commit index.
    expect((leader.transport.sent.get('append') ?? 0) - sent).toBeLessThanOrEqual(4)
  })

  it('applies entries in batches over consecutive turns, without delay', async () => {
    const group = await started({ nodes: 1, init: { applyCountMax: 2 } })
    const { member, machine } = await group.leader()
    await group.clock.advance(0)
    const { turns } = member.stats
    for (const text of numbers(9)) member.submit(bytes(text), () => {})
    await group.clock.advance(0)
    expect(machine.texts).toHaveLength(9)
    expect(member.stats.turns - turns).toBeGreaterThanOrEqual(5)
  })

  it('accepts proposals only as leader, and names the leader', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [follower] = group.others(leader) as [TestNode]
    await group.until(() => follower.member.state.leader !== undefined)
    await expect(follower.member.propose(bytes('x'))).rejects.toMatchObject({
      code: 'ERR_RAFT_PROPOSAL_DROPPED',
      reason: 'not-leader',
    })
    expect(follower.member.state.leader).toBe(leader.id)
    expect(follower.member.status().role).toBe('follower')
  })

  it('answers concurrent reads with one round, on any member', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    const [follower] = group.others(leader) as [TestNode]
    await Promise.all(numbers(100).map(() => follower.member.readIndex()))
    expect(textsOf(follower)).toBe('x')
    expect(follower.transport.sent.get('read-index')).toBeLessThanOrEqual(2)
  })

  it('serves no stale reads while cut off from the leader', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [alone, other] = group.others(leader) as [TestNode, TestNode]
    await group.until(() => alone.member.state.leader === leader.id)
    group.disconnect(alone, leader)
    group.disconnect(alone, other)
    let isRead = false
    const read = alone.member.readIndex().then(() => (isRead = true))
    await leader.member.propose(bytes('x'))
    await group.clock.advance(5_000)
    expect(isRead).toBe(false)
    group.network.connect(alone.name, leader.name)
    await group.until(() => isRead)
    await read
    expect(textsOf(alone)).toBe('x')
  })

  it('restarts from its disk, even when all members stop at once', async () => {
    const group = await started({ nodes: 3 })
    const first = await group.leader()
    await first.member.propose(bytes('a'))
    for (const node of group.nodes) await group.kill(node)
    for (const node of group.nodes) await group.restart(node)
    const second = await group.leader()
    await second.member.propose(bytes('b'))
    await group.until(() => group.nodes.every((node) => textsOf(node) === 'a,b'))
    expect(second.member.state.term).toBeGreaterThan(1)
  })

  it('that stopped cleanly recovers the committed entries without a quorum', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    await leader.member.propose(bytes('a'))
    await leader.member.propose(bytes('b'))
    for (const { member } of group.nodes) await member.stop()
    await group.clock.advance(1)
    await group.restart(leader)
    await group.until(() => textsOf(leader) === 'a,b')
    expect(leader.member.state.leader).toBeUndefined()
  })

  it('reports every entry to an observer, and emits events after the turn', async () => {
    const group = await started({ nodes: 1 })
    const { member, entries } = group.node(0)
    const events: string[] = []
    const stop = member.observe({
      applied: ({ index }, result) => void events.push(`applied ${index} ${result}`),
      changed: ({ role }) => void events.push(`changed ${role}`),
    })
    member.addEventListener('applied', ({ detail }) => events.push(`event ${detail.index}`))
    member.addEventListener('changed', ({ detail }) => events.push(`event ${detail.role}`))
    await group.leader()
    await member.propose(bytes('x'))
    stop()
    await member.propose(bytes('y'))
    expect(events.slice(0, 2)).toEqual(['changed pre-candidate', 'changed candidate'])
    expect(events.slice(events.indexOf('changed leader'))).toEqual([
      'changed leader',
      'event leader',
      'applied 2 undefined',
      'event 2',
      'applied 3 1',
      'event 3',
      'event 4',
    ])
    expect(entries.map(({ index }) => index)).toEqual([2, 3, 4])
  })

  it('does not withdraw a proposal when its caller aborts', async () => {
    const group = await started({ nodes: 3 })
    const { member, machine } = await group.leader()
    const gone = new Error('gone')
    const controller = new AbortController()
    const proposed = member.propose(bytes('x'), { signal: controller.signal })
    controller.abort(gone)
    await expect(proposed).rejects.toBe(gone)
    await expect(member.propose(bytes('y'), { signal: controller.signal })).rejects.toBe(gone)
    await expect(member.readIndex({ signal: controller.signal })).rejects.toBe(gone)
    const { signal } = new AbortController()
    await member.propose(bytes('z'), { signal })
    expect(getEventListeners(signal, 'abort')).toEqual([])
    await group.until(() => machine.texts.length > 0)
    expect(machine.texts).toEqual(['x', 'z'])
  })

  it('reports unknown outcomes when it is stopped', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    for (const node of group.others(leader)) await group.kill(node)
    const inLog = leader.member.propose(bytes('x'))
    const reading = leader.member.readIndex()
    await group.clock.advance(10)
    const gathered = leader.member.propose(bytes('y'))
    const all = Promise.allSettled([inLog, reading, gathered])
    await leader.member.stop()
    const codes = (await all).map((one) => (one.status === 'rejected' ? one.reason.code : ''))
    expect(codes).toEqual([
      'ERR_RAFT_PROPOSAL_UNKNOWN',
      'ERR_RAFT_READ_DROPPED',
      'ERR_RAFT_PROPOSAL_DROPPED',
    ])
    await expect(leader.member.propose(bytes('z'))).rejects.toMatchObject({
      reason: 'not-running',
    })
    await expect(leader.member.readIndex()).rejects.toMatchObject({ code: 'ERR_RAFT_READ_DROPPED' })
    await expect(leader.member.start()).rejects.toThrow('after stop')
    expect(() => leader.member.status()).toThrow(TypeError)
  })

  it('refuses invalid entry data and invalid settings', async () => {
    const group = await started({ nodes: 1 })
    const { member } = group.node(0)
    await expect(member.propose(new Uint8Array())).rejects.toThrow('data must have')
    const long = new Uint8Array(16 * 2 ** 20 + 1)
    await expect(member.propose(long)).rejects.toThrow('got 16777217')
    expect(() => new TestGroup({ nodes: 1, init: { group: '' } })).toThrow('group must have 1..64')
    expect(() => new TestGroup({ nodes: 1, init: { group: 'x'.repeat(65) } })).toThrow('got 65')
    expect(() => new TestGroup({ nodes: 1, messageBytesMax: 4_095 })).toThrow('at least 4096')
    const wrong = new TestGroup({ nodes: 1, init: { tickMs: 0 } })
    await expect(wrong.start()).rejects.toThrow('tickMs must be an integer of at least 1, got 0')
  })
})
