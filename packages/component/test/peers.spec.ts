import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { PeerMessage, PeerRequest, type PeerRequestSpec } from '../src/peers.ts'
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
    network.nodes.map(async (node) => ({ ...(await node.contextWith([])), node, id: node.id })),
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
    news.listen(node, (message, from) => heard.push([node.id, message, from]), signal)
  news.broadcast(two, 1)
  news.broadcast(two, 0.5)
  news.broadcast(light, 2)
  await clock.advance(100)
  expect(heard).toEqual([[one.id, 1, two.id]])
  expect(audited()).toMatchObject([{ node: light.id }])
})
