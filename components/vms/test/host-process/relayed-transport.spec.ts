import {
  type BulkChannel,
  type NodeId,
  TransportLostError,
  TransportRefusedError,
  TransportUnreachableError,
} from '@mycelium/interface'
import { createMemoryChannelPair } from '@mycelium/interface/testing'
import { beforeEach, describe, expect, it } from 'vitest'
import { decodeToHost, encodeControl, type FromHost } from '../../src/host-protocol/host-wire.ts'
import { LocalHost } from '../../src/component/supervisor/local-host.ts'
import { RelayedTransport } from '../../src/host-process/relayed-transport.ts'

const [SELF, A, B] = ['self', 'a', 'b'] as NodeId[] as [NodeId, NodeId, NodeId]
const QUESTION = Buffer.from('who are you?')

let transport: RelayedTransport
let daemon: LocalHost
let served: Promise<void>
let isThereDaemon: boolean
/** Produces the responses of other nodes to the daemon. */
let answer: (message: Extract<FromHost, { readonly type: 'ask' }>) => Promise<Uint8Array>

/** Connect a VM's host process to its daemon by a channel. */
beforeEach(() => {
  const { opener, acceptor } = createMemoryChannelPair()
  let lastId = 0
  isThereDaemon = true
  transport = new RelayedTransport({
    self: SELF,
    of: 'vm',
    nextId: () => ++lastId,
    tell: (message) => {
      if (isThereDaemon) void opener.send(encodeControl(message))
      return isThereDaemon
    },
  })
  answer = async ({ to, of, question }) =>
    await Promise.resolve(Buffer.from(`${to} ${of} ${Buffer.from(question).toString()}`))
  daemon = new LocalHost(acceptor, {
    changed: () => {},
    queue: () => {},
    isHeard: () => false,
    claim: async () => [],
    ask: async (message) => answer(message),
  })
  served = daemon.serve()
  serveHost(opener).catch(() => {}) // It rejects when the channel closes.
})

async function serveHost(channel: BulkChannel): Promise<void> {
  for await (const { bytes } of channel.receive()) {
    const message = decodeToHost(bytes)
    if (message.type === 'answer' || message.type === 'refusal') transport.told(message)
    if (message.type !== 'asked') continue
    const { id, from, question } = message
    const reply: FromHost = await transport.asked(from, question).then(
      (given) => ({ type: 'answered', id, answer: given }),
      ({ code, message: text }: Error & { code: string }) => {
        return { type: 'refused', id, failure: { code, message: text } }
      },
    )
    await channel.send(encodeControl(reply))
  }
}

describe('a request from a host', () => {
  it('is relayed by its daemon, and so is the response', async () => {
    const answers = await Promise.all([
      transport.request(A, QUESTION),
      transport.request(B, [Buffer.from('and '), Buffer.from('you?')]),
    ])
    const texts = answers.map((bytes) => Buffer.from(bytes).toString())
    expect(texts).toEqual(['a vm who are you?', 'b vm and you?'])
  })

  it.each([
    [new TransportUnreachableError(A, 'it is away'), { code: 'ERR_TRANSPORT_UNREACHABLE' }],
    [
      new TransportRefusedError(A, 'ERR_OF_THE_PEER'),
      { code: 'ERR_TRANSPORT_REFUSED', remoteCode: 'ERR_OF_THE_PEER' },
    ],
  ])("fails with the daemon's error: %s", async (error, expected) => {
    answer = async () => await Promise.reject(error)
    await expect(transport.request(A, QUESTION)).rejects.toMatchObject(expected)
  })

  it('fails at once if there is no daemon, or when the daemon is lost', async () => {
    answer = async () => await new Promise(() => {})
    const asked = transport.request(A, QUESTION)
    transport.daemonLost()
    await expect(asked).rejects.toBeInstanceOf(TransportLostError)
    isThereDaemon = false
    await expect(transport.request(A, QUESTION)).rejects.toBeInstanceOf(TransportUnreachableError)
  })

  it('counts toward the limit of pending requests until it is aborted', async () => {
    answer = async () => await new Promise(() => {})
    const abort = new AbortController()
    const { signal } = abort
    const ask = async (): Promise<unknown> => await transport.request(A, QUESTION, { signal })
    const asked = Promise.allSettled(Array.from({ length: 256 }, ask))
    await expect(ask()).rejects.toMatchObject({ code: 'ERR_TRANSPORT_UNREACHABLE' })
    abort.abort(new Error('enough'))
    expect(new Set((await asked).map(({ status }) => status))).toEqual(new Set(['rejected']))
    const again = transport.request(A, QUESTION)
    transport.daemonLost()
    await expect(again).rejects.toBeInstanceOf(TransportLostError)
  })
})

describe('a request to a host', () => {
  it("gets the handler's response, or is refused with the handler's error code", async () => {
    const unhandle = transport.handle(async (from, message) => {
      if (from === B) throw Object.assign(new Error('not you'), { code: 'ERR_NOT_YOU' })
      return await Promise.resolve([Buffer.from(`to ${from}: `), Buffer.from(message)])
    })
    const given = await daemon.asked(A, QUESTION)
    expect(Buffer.from(given).toString()).toBe('to a: who are you?')
    await expect(daemon.asked(B, QUESTION)).rejects.toMatchObject({ code: 'ERR_NOT_YOU' })
    unhandle()
    await expect(daemon.asked(A, QUESTION)).rejects.toMatchObject({
      code: 'ERR_TRANSPORT_UNREACHABLE',
    })
  })

  it('fails when the host exits', async () => {
    transport.handle(async () => await new Promise(() => {}))
    const asked = daemon.asked(A, QUESTION)
    daemon.abort(new Error('it has a newer channel'))
    await expect(asked).rejects.toThrow('the host has ended')
    await served.catch(() => {})
  })
})

it('the peer list follows what the daemon reports', () => {
  const events: string[] = []
  transport.addEventListener('peer:up', ({ detail }) => events.push(`+${detail.peer}`))
  transport.addEventListener('peer:down', ({ detail }) => events.push(`-${detail.peer}`))
  transport.connected([A])
  transport.connected([A, B])
  transport.connected([B])
  expect([transport.peers(), events]).toEqual([[B], ['+a', '+b', '-a']])
})
