import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import type { Links } from '../src/index.ts'
import {
  type ChannelHandler,
  PeerChannel,
  type PeerChannelSpec,
  PeerMessage,
  PeerRequest,
  type PeerRequestSpec,
} from '../src/peers.ts'
import { createTestNetwork } from '../src/testing.ts'

const SPEC: PeerRequestSpec<string, string> = {
  ...{ name: 'lamp', summary: 'switch the lamp', callers: 'full-nodes', timeoutMs: 2_000 },
  ...{ request: z.string().max(8), response: z.string() },
  exceptions: [{ summary: 'see the lamp', callers: 'members', matches: (one) => one === 'look' }],
  auditAs: (request) => (request === 'look' ? undefined : request),
}
const LAMP = new PeerRequest(SPEC)

async function createNetwork() {
  const clock = createVirtualClock()
  const nodes = ['full', 'full', 'light'] as const
  const network = await createTestNetwork({ clock }, { components: [], nodes })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [one, two, light] = await Promise.all(
    network.nodes.map(async (node) => ({
      ...(await node.contextWith<Links>(['links'])),
      node,
      id: node.id,
    })),
  )
  const settled = async <Result>(asked: Promise<Result>): Promise<Result> => {
    await Promise.allSettled([asked, clock.advance(3_000)])
    return await asked
  }
  const audited = () => one!.node.audit.filter(({ event }) => event.startsWith('peer:'))
  return { clock, network, one: one!, two: two!, light: light!, settled, audited }
}

it('answers another node and this one, and audits what the declaration says', async () => {
  const { one, two, settled, audited } = await createNetwork()
  {
    using _served = LAMP.serve(one, (request, { from }) => `${request} by ${from}`)
    expect(await settled(LAMP.ask(two, one.id, 'on'))).toBe(`on by ${two.id}`)
    expect(await settled(LAMP.ask(one, one.id, 'look'))).toBe(`look by ${one.id}`)
  }
  expect(audited()).toEqual([{ event: 'peer:lamp', node: two.id, detail: { what: 'on' } }])
  await expect(LAMP.ask(one, one.id, 'on')).rejects.toThrow('does not answer lamp')
})

it('refuses a caller before the handler runs, and sums its refusals', async () => {
  const { one, light, settled, audited } = await createNetwork()
  const handled: string[] = []
  using _served = LAMP.serve(one, (request) => (handled.push(request), ''))
  await settled(LAMP.ask(light, one.id, 'look'))
  for (const request of ['on', 'too long to be read'])
    await expect(settled(LAMP.ask(light, one.id, request))).rejects.toMatchObject({
      remoteCode: 'ERR_NODE_FORBIDDEN',
    })
  expect(handled).toEqual(['look'])
  const reason = 'refused: only full nodes may switch the lamp'
  expect(audited()).toEqual(Array(2).fill({ event: 'peer:lamp', node: light.id, reason }))
  await settled(Promise.allSettled(Array.from({ length: 8 }, () => LAMP.ask(light, one.id, 'on'))))
  for (let count = 0; count < 12; count++)
    await settled(LAMP.ask(light, one.id, 'on')).catch(String)
  expect(audited()).toHaveLength(20)
})

it('puts a failure into the response if the format has room for one', async () => {
  const { one, two, light, settled } = await createNetwork()
  const lamp = new PeerRequest({ ...SPEC, responseTo: String })
  using _served = lamp.serve(one, () => Promise.reject(new Error('no bulb')))
  expect(await settled(lamp.ask(two, one.id, 'on'))).toBe('Error: no bulb')
  expect(await settled(lamp.ask(two, one.id, 'too long to be read'))).toContain('update it')
  expect(await settled(lamp.ask(light, one.id, 'on'))).toContain('only full nodes')
})

it('ends a request after its time, and refuses a malformed response', async () => {
  const { one, two, settled } = await createNetwork()
  using _served = LAMP.serve(one, (request) =>
    request === 'on' ? new Promise(() => {}) : (1 as never),
  )
  for (const asker of [one, two]) {
    await expect(settled(LAMP.ask(asker, one.id, 'on'))).rejects.toThrow(/2000 ms|2 s/)
    await expect(settled(LAMP.ask(asker, one.id, 'off'))).rejects.toThrow('is malformed')
  }
})

it('passes a message only among the nodes of its rule', async () => {
  const { clock, one, two, light, audited } = await createNetwork()
  const news = new PeerMessage({ ...SPEC, message: z.int() })
  const heard: unknown[] = []
  const { signal } = new AbortController()
  for (const node of [one, light])
    news.listen(node, (message, from) => heard.push([node.id, message, from]), { signal })
  news.send(two, 1)
  news.send(two, 0.5)
  news.send(light, 2)
  await clock.advance(100)
  expect(heard).toEqual([[one.id, 1, two.id]])
  expect(audited()).toMatchObject([{ node: light.id }])
})

async function serveChannels(more: Partial<PeerChannelSpec>, handle: ChannelHandler) {
  const parts = await createNetwork()
  const stop = new AbortController()
  const spec = { name: 'film/1/', summary: 'see films', callers: 'full-nodes', ...more } as const
  const serving = new PeerChannel(spec).serve(parts.one, handle, stop.signal)
  const open = async ({ channels }: Links) =>
    (await channels.open(parts.one.id, 'film/1/a')).receive()
  return { ...parts, stop, serving, open }
}

const ABORTED = { code: 'ERR_BULK_ABORTED' }
const greet: ChannelHandler = (channel) => channel.send(Buffer.from('hi'))
const textOf = ({ value }: IteratorResult<{ bytes: Uint8Array }, void>) =>
  value && Buffer.from(value.bytes).toString()

it('aborts the channel of a refused caller, and of a handler that fails', async () => {
  const handled: string[] = []
  const { two, light, open, audited } = await serveChannels({}, ({ remote }) => {
    handled.push(remote)
    throw new Error('no film')
  })
  for (const node of [light, two])
    await expect((await open(node)).next()).rejects.toMatchObject(ABORTED)
  expect(handled).toEqual([two.id])
  const reason = 'refused: only full nodes may see films'
  expect(audited()).toEqual([{ event: 'peer:film', node: light.id, reason }])
})

it('sends a refusal on the channel if the format has room for one', async () => {
  const refuse: PeerChannelSpec['refuse'] = (channel, { message }) =>
    channel.send(Buffer.from(message))
  const { two, light, open } = await serveChannels({ refusal: 'no', refuse, channelsMax: 1 }, greet)
  expect(textOf(await (await open(light)).next())).toBe('no')
  expect(textOf(await (await open(two)).next())).toBe('hi')
})

it('counts a channel until it closes, and aborts the open ones at the end', async () => {
  const { clock, two, open, stop, serving } = await serveChannels({ channelsMax: 1 }, greet)
  const first = await open(two)
  await first.next()
  await expect((await open(two)).next()).rejects.toMatchObject(ABORTED)
  await first.return()
  await clock.advance(1)
  const last = await open(two)
  expect(textOf(await last.next())).toBe('hi')
  stop.abort()
  await serving
  await expect(last.next()).rejects.toMatchObject(ABORTED)
})

it('tells a handler that its caller is gone', async () => {
  const gone = Promise.withResolvers<unknown>()
  const { two, open } = await serveChannels({}, (channel, closed) => {
    closed.addEventListener('abort', () => gone.resolve(closed.reason))
    return greet(channel, closed)
  })
  await (await open(two)).next()
  await two.node.kill()
  expect(await gone.promise).toMatchObject({ message: 'the caller is gone' })
})
