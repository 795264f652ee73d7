import { defineComponent, NODE_COMMANDS } from '@mycelium/component'
import { NamedStore, SharedSecret } from '@mycelium/component/records'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import type { Context } from '../../../src/component/node-key/context.ts'
import { completeReplacement } from '../../../src/component/node-key/reconciler.ts'

const PREFIX = 'config/safes/'
const SECRET = new SharedSecret({
  records: PREFIX,
  field: 'copies',
  purposeOf: () => 'safe',
  owner: 'the safe',
  contents: { 'safe-code': { title: 'the code of the safe', fix: 'set another' } },
})

/** Makes three full nodes with a secret. Two of them stand for the two keys of one machine. */
async function createNetwork() {
  const clock = createVirtualClock()
  const time = new VirtualTime(clock)
  const revocation = { run: async (): Promise<void> => {} }
  const safes = defineComponent({
    name: 'safes',
    commands: { revoke: NODE_COMMANDS.revoke },
    loadSecret: async () => SECRET,
    load: async () => () => ({ handlers: { revoke: () => revocation.run().then(() => ({})) } }),
  })
  const network = await createTestNetwork(
    { clock, random: createSeededRandom(1) },
    { components: [safes], nodes: ['full', 'full', 'full'] },
  )
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [other, former, next] = network.nodes as [TestNode, TestNode, TestNode]
  const context = await next.contextWith<Context>(['state'])
  const store = new NamedStore(context, PREFIX, z.looseObject({}))
  await store.replace('desk', () => SECRET.seal(context, {}, Buffer.from('1234')), {})
  const replacement = { former: former.id, next: next.id, labels: [] }
  const complete = () => time.during(completeReplacement(context, replacement, {}))
  return { clock, network, other, former, next, store, revocation, complete }
}

it('never reports the secrets of the old key as stolen', async () => {
  const { clock, network, other, former, next, store, revocation, complete } = await createNetwork()
  const known: unknown[] = []
  revocation.run = async () => {
    // The old key is still an authority, for which the others would seal the secret again.
    await new Promise<void>((resolve) => clock.schedule(clock.now() + 6_000, resolve))
    await network.revoke(former, 'compromised')
    known.push(await other.call('secrets.list'))
  }
  await complete()
  await clock.advance(6_000)
  expect([...known, await other.call('secrets.list')]).toEqual([{ secrets: [] }, { secrets: [] }])
  const knowers = SECRET.knowersOf((await store.find('desk', {}))!, 'safe-code')
  expect(knowers.sort()).toEqual([other.id, next.id].sort())
})

it('revokes the old key even without the shared state', async () => {
  const { network, other, former, next, revocation, complete } = await createNetwork()
  next.disconnect()
  revocation.run = async () => {
    await network.revoke(former, 'compromised')
    await next.connect()
  }
  await complete()
  expect(await other.call('secrets.list')).toEqual({ secrets: [] })
})
