import { afterEach, describe, expect, it } from 'vitest'
import type { Message } from '../src/index.ts'
import { encodeMessage } from '../src/index.ts'
import { batchPrefix, encodeChunkHead, lengthPrefix } from '../src/peer-wire.ts'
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

function batch(group: string, message: Message): Uint8Array[] {
  const encoded = encodeMessage(message)
  return [batchPrefix(bytes(group)), lengthPrefix(encoded.byteLength), encoded]
}

describe('messages', () => {
  it("over the transport's size limit are chunked, and appends stay in order", async () => {
    const group = await started({ nodes: 3, messageBytesMax: 4_096 })
    const leader = await group.leader()
    const texts = Array.from({ length: 40 }, (_, at) => {
      return `${at} ${'x'.repeat(at % 4 === 0 ? 50_000 : 10)}`
    })
    const answers: Promise<number>[] = []
    for (const text of texts) {
      answers.push(leader.member.propose(bytes(text)))
      await group.clock.advance(0)
    }
    await Promise.all(answers)
    await group.until(() => group.nodes.every(({ machine }) => machine.texts.length === 40))
    for (const { machine } of group.nodes) expect(machine.texts).toEqual(texts)
    expect(leader.transport.requests).toBeGreaterThan(100)
    // No message was dropped, which a retransmission would otherwise hide.
    const rejected = group.others(leader).map(({ member }) => member.stats.droppedMessages)
    expect(rejected).toEqual([0, 0])
  })

  it('from outside the group are counted, and change nothing', async () => {
    const group = await started({ nodes: 3 })
    const leader = await group.leader()
    const [one, other] = group.others(leader) as [TestNode, TestNode]
    await group.clock.advance(1_000)
    const before = one.member.state
    const append: Message = {
      type: 'heartbeat',
      from: other.id,
      to: one.id,
      term: 99,
      commit: 0,
      round: 1,
    }
    const { transport } = other
    transport.send(one.name, batch('another', append)) // wrong group
    transport.send(one.name, batch('test', { ...append, to: `${one.name}/old` })) // wrong disk
    transport.send(one.name, batch('test', { ...append, from: leader.id })) // forged sender
    await group.clock.advance(0)
    expect(one.member.stats).toMatchObject({ foreignMessages: 3, malformedMessages: 0 })
    const good = batch('test', append)
    const whole = Uint8Array.from(Buffer.concat(good))
    const network = group.network.transports.find(({ self }) => self === other.name)
    network?.send(one.name, bytes('nonsense'))
    network?.send(one.name, new Uint8Array())
    network?.send(one.name, whole.subarray(0, whole.byteLength - 1))
    await group.clock.advance(0)
    expect(one.member.stats).toMatchObject({ foreignMessages: 3, malformedMessages: 3 })
    expect(one.member.state).toEqual(before)
  })

  it('from nodes that may not take part change nothing, whatever they contain', async () => {
    const group = await started({ nodes: 4, voters: 3, mayTakePart: (node) => node !== 'node3' })
    const leader = await group.leader()
    await leader.member.propose(bytes('x'))
    const stranger = group.nodes[3] as TestNode
    const common = { from: stranger.id, to: leader.id }
    const { term } = leader.member.state
    const before = leader.member.state
    const heartbeat: Message = { ...common, type: 'heartbeat', term: 99, commit: 1e9, round: 1 }
    const proposals = [{ kind: 'normal', data: bytes('evil') }] as const
    const propose: Message = { ...common, type: 'propose', term: 0, proposals }
    const read: Message = { ...common, type: 'read-index', term: 0, context: bytes('r') }
    const handOver: Message = { ...common, type: 'transfer-leader', term, transferee: stranger.id }
    const all = [heartbeat, propose, read, handOver]
    for (const message of all) stranger.transport.send(leader.name, batch('test', message))
    const chunk = { stream: 1, number: 0, isLast: true, headLength: 0 }
    const parts = [encodeChunkHead(bytes('test'), chunk), encodeMessage(heartbeat)]
    await expect(stranger.transport.request(leader.name, parts)).rejects.toMatchObject({
      remoteCode: 'ERR_RAFT_STREAM',
    })
    await group.clock.advance(1_000)
    expect(leader.member.stats.foreignMessages).toBe(5)
    expect(leader.member.state).toEqual(before)
    expect(leader.machine.texts).toEqual(['x'])
  })

  it('that forward proposals are refused, because members never forward them', async () => {
    const group = await started({ nodes: 4, voters: 3 })
    const leader = await group.leader()
    const [one] = group.others(leader) as [TestNode]
    const stranger = group.nodes[3] as TestNode
    const proposals = [{ kind: 'normal', data: bytes('evil') }] as const
    for (const { id, transport } of [one, stranger]) {
      const propose: Message = { type: 'propose', from: id, to: leader.id, term: 0, proposals }
      transport.send(leader.name, batch('test', propose))
    }
    await group.clock.advance(1_000)
    expect(leader.member.stats.foreignMessages).toBe(2)
    expect(leader.machine.texts).toEqual([])
  })

  it('with mismatched chunks are refused with an error code', async () => {
    const group = await started({ nodes: 2 })
    const [one, other] = group.nodes as [TestNode, TestNode]
    const piece = { stream: 1, number: 0, isLast: false, headLength: 0 }
    const ask = async (name: string, chunk: typeof piece): Promise<unknown> => {
      const parts = [encodeChunkHead(bytes(name), chunk), bytes('abc')]
      return await other.transport.request(one.name, parts)
    }
    const refused = (remoteCode: string): object => ({ code: 'ERR_TRANSPORT_REFUSED', remoteCode })
    await expect(ask('another', piece)).rejects.toMatchObject(refused('ERR_RAFT_STREAM'))
    await expect(ask('test', { ...piece, number: 1 })).rejects.toMatchObject(
      refused('ERR_RAFT_STREAM'),
    )
    await ask('test', piece)
    await expect(ask('test', { ...piece, number: 2 })).rejects.toMatchObject(
      refused('ERR_RAFT_STREAM'),
    )
    await ask('test', piece)
    const last = { ...piece, number: 1, isLast: true }
    await expect(ask('test', last)).rejects.toMatchObject(refused('ERR_RAFT_WIRE'))
    await expect(other.transport.request(one.name, bytes('x'))).rejects.toMatchObject(
      refused('ERR_RAFT_WIRE'),
    )
    expect(one.member.stats).toMatchObject({ foreignMessages: 1, malformedMessages: 2 })
  })

  it('are resent if the transport has no room', async () => {
    const group = await started({ nodes: 3, messageBytesMax: 4_096 })
    const leader = await group.leader()
    await leader.member.propose(bytes('first'))
    await group.clock.advance(1_000)
    // Propose far more in one turn than the queues can hold.
    const texts = Array.from({ length: 300 }, (_, at) => `${at} ${'x'.repeat(500)}`)
    const answers = texts.map((text) => leader.member.propose(bytes(text)))
    await Promise.all([...answers, group.until(() => leader.machine.texts.length === 301)])
    await group.until(() => group.nodes.every(({ machine }) => machine.texts.length === 301))
  })
})
