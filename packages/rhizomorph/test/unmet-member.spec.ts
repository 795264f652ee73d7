import type { NodeId } from '@mycelium/interface'
import { expect, it, vi } from 'vitest'
import { decodeAnswer, encodeRequest } from '../src/introduction-wire.ts'
import { MemberNet, type NetMember } from '../src/testing/member-net.ts'

/** The members do not listen. The opener has not met the other, which refuses every request. */
function setUp(onRequest: (unmet: Set<NodeId>) => void) {
  const net = new MemberNet([{}, {}])
  const [opener, other] = net.members as [NetMember, NetMember]
  net.outcasts.add(other.node)
  const handler = vi.fn(() => {
    onRequest(net.outcasts)
    return Promise.reject(Object.assign(new Error('no'), { code: 'ERR_OF_THE_PEER' }))
  })
  net.wires.transports[1]?.handle(handler)
  return { handler, open: () => opener.channels.open(other.node, 'test/x') }
}

it('a member that proves itself only when it is sent a request gets an introduction', async () => {
  const { open } = setUp((unmet) => unmet.clear())
  await expect(open()).rejects.toMatchObject({ cause: { remoteCode: 'ERR_OF_THE_PEER' } })
})

it('a node that still has no authorization after that request is refused', async () => {
  const { open, handler } = setUp(() => {})
  await expect(open()).rejects.toThrow(/it is not a member/)
  expect(handler).toHaveBeenCalledOnce()
})

it('a relay meets the target of a link that it has never been connected to', async () => {
  const net = new MemberNet([{}, { isRelay: true, listen: { hosts: [], port: 0 } }, {}])
  const [, relay, target] = net.members as [NetMember, NetMember, NetMember]
  net.outcasts.add(target.node)
  net.wires.transports[2]?.handle(async () => {
    net.outcasts.clear()
    return new Uint8Array()
  })
  await using channels = relay.channels
  await channels.start()
  const request = encodeRequest({ op: 'relay', id: new Uint8Array(16), to: target.node })
  const answer = await net.wires.transports[0]!.request(relay.node, request)
  expect(decodeAnswer(answer).token).toBeDefined()
})
