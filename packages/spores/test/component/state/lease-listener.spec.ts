import type { BulkChannel, Bytes, MessageTransportEvents, NodeId } from '@mycelium/interface'
import { TypedTarget } from '@mycelium/interface/events'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import type { LeaseTransport } from '../../../src/client/ports.ts'
import {
  LEASE_MESSAGE_BYTES_MAX,
  LeaseListener,
} from '../../../src/component/state/lease-listener.ts'

const HOST = 'a/db' as NodeId
const NODE = 'b' as NodeId

/** A fake transport to other nodes. */
class Nodes extends TypedTarget<MessageTransportEvents> implements LeaseTransport {
  readonly self = 'self' as NodeId
  readonly messageBytesMax = 1_000
  readonly sent: string[] = []
  peers(): readonly NodeId[] {
    return [NODE]
  }
  send(to: NodeId, message: Bytes): boolean {
    this.sent.push(`${to}: ${textOf(message)}`)
    return to === NODE
  }
  say(text: string): void {
    this.emit('message', { from: NODE, message: Buffer.from(text) })
  }
}

let nodes: Nodes
let listener: LeaseListener
let events: string[]

beforeEach(() => {
  nodes = new Nodes()
  listener = new LeaseListener(nodes)
  events = []
  listener.addEventListener('message', ({ detail: { from, message } }) => {
    events.push(`${from}: ${textOf(message)}`)
  })
  listener.addEventListener('peer:up', ({ detail }) => events.push(`+${detail.peer}`))
  listener.addEventListener('peer:down', ({ detail }) => events.push(`-${detail.peer}`))
})

function textOf(message: Bytes): string {
  return Buffer.from(message as Uint8Array).toString()
}

/**
 * Connects a VM host. Returns its end of the channel, and a promise that resolves when serving
 * ends.
 */
function come(delegate = HOST): { readonly channel: BulkChannel; readonly served: Promise<void> } {
  const { opener, acceptor } = createMemoryChannelPair({ bufferBytesMax: 2 ** 20 })
  return { channel: opener, served: listener.serve(delegate, acceptor) }
}

describe('the lease listener', () => {
  it('exchanges messages with both nodes and VM hosts', async () => {
    const { channel, served } = come()
    expect(listener.peers()).toEqual([NODE, HOST])
    await channel.send(Buffer.from('mine'))
    nodes.say('ours')
    await vi.waitFor(() => expect(events).toHaveLength(3))
    expect(listener.send(HOST, Buffer.from('yours'))).toBe(true)
    expect(listener.send(NODE, Buffer.from('theirs'))).toBe(true)
    const { value } = await channel.receive().next()
    expect([textOf(value?.bytes ?? []), nodes.sent]).toEqual(['yours', ['b: theirs']])
    await channel.close()
    await served
    expect(events).toEqual(['+a/db', 'b: ours', 'a/db: mine', '-a/db'])
    expect(listener.peers()).toEqual([NODE])
  })

  it("replaces a host's channel with its newest one", async () => {
    const old = come()
    const { channel } = come()
    await old.served
    expect([old.channel.state, listener.peers()]).toEqual(['closed', [NODE, HOST]])
    expect(listener.send(HOST, Buffer.from('yours'))).toBe(true)
    const { value } = await channel.receive().next()
    expect([textOf(value?.bytes ?? []), events]).toEqual(['yours', ['+a/db', '+a/db']])
  })

  it('returns false when a message cannot be sent', async () => {
    const pair = createMemoryChannelPair()
    void listener.serve(HOST, pair.acceptor)
    pair.suspend()
    expect(listener.send(HOST, Buffer.from('yours'))).toBe(false)
  })

  it('accepts messages up to the size limit, and closes on a larger one', async () => {
    const { channel, served } = come()
    await channel.send(new Uint8Array(LEASE_MESSAGE_BYTES_MAX))
    await channel.send(new Uint8Array(LEASE_MESSAGE_BYTES_MAX + 1))
    await served
    expect(events).toEqual(['+a/db', `a/db: ${'\0'.repeat(LEASE_MESSAGE_BYTES_MAX)}`, '-a/db'])
  })

  it('limits the number of hosts, but lets a known host reconnect', async () => {
    for (let count = 0; count < 1_280; count++) come(`a/${count}` as NodeId)
    const { channel, served } = come()
    await served
    expect([channel.state, listener.peers().length]).toEqual(['closed', 1_281])
    const again = come('a/7' as NodeId)
    expect(again.channel.state).toBe('open')
  })
})
