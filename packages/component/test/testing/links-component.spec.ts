import { expect, it, onTestFinished } from 'vitest'
import type { Links } from '../../src/index.ts'
import { createTestNetwork } from '../../src/testing.ts'

async function createPair() {
  const network = await createTestNetwork({}, { components: [], nodes: ['full', 'light'] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [one, two] = [network.nodes[0]!, network.nodes[1]!]
  const { channels } = await one.contextWith<Links>(['links'])
  const incoming = (await two.contextWith<Links>(['links'])).channels.accept('echo/')
  const accepted = incoming[Symbol.asyncIterator]().next()
  return { network, two, accepted, open: (purpose = 'echo/1') => channels.open(two.id, purpose) }
}

it('carries a channel to the node that accepts its purpose', async () => {
  const { open, accepted } = await createPair()
  await expect(open('other')).rejects.toMatchObject({ code: 'ERR_BULK_REFUSED' })
  await (await open()).send(Uint8Array.of(7))
  const { value } = await (await accepted).value.receive().next()
  expect([...value.bytes]).toEqual([7])
})

it.each(['disconnect', 'kill', 'revoke'] as const)('loses the channels at %s', async (fault) => {
  const { network, two, open } = await createPair()
  const channel = await open()
  await (fault === 'revoke' ? network.revoke(two) : two[fault]())
  await expect(channel.receive().next()).rejects.toMatchObject({ code: 'ERR_BULK_SESSION_LOST' })
  await expect(open()).rejects.toMatchObject({ code: 'ERR_BULK_UNREACHABLE' })
})

it('opens channels again once the node is connected', async () => {
  const { two, open } = await createPair()
  two.disconnect()
  await two.connect()
  expect((await open()).remote).toBe(two.id)
})
