import { defineComponent, type StateService } from '@mycelium/component'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import {
  assumeIdentity,
  closeFormerRepositories,
  noteIdentity,
} from '../../src/component/identities.ts'
import { IDENTITY_SECRET, TARGET_SECRET } from '../../src/component/secret.ts'
import { BackupStore, type Target } from '../../src/component/store.ts'

const secrets = defineComponent({
  name: 'backups',
  loadSecret: async () => [TARGET_SECRET, IDENTITY_SECRET],
})

/** Makes three full nodes, and a target as an earlier release has written it on the first. */
async function createNetwork() {
  const clock = createVirtualClock()
  const network = await createTestNetwork(
    { clock, random: createSeededRandom(1) },
    { components: [secrets], nodes: ['full', 'full', 'full'] },
  )
  onTestFinished(() => network[Symbol.asyncDispose]())
  const [ann, bob, cat] = network.nodes as [TestNode, TestNode, TestNode]
  const context = await ann.contextWith<StateService>(['state'])
  const deps = { ...context, store: new BackupStore(context) }
  const plain: Target = {
    ...{ version: 1, url: 'file:///backups', revision: 'first', keys: {}, since: 0 },
    ...{ at: '03:00', timeZone: 'UTC', keep: { days: 1, weeks: 0, months: 0 } },
    ...{ bytesPerSecondMax: 0, node: ann.id, isPaused: false },
  }
  const sealed = TARGET_SECRET.seal(context, plain, Buffer.from('{}'))
  const target = await deps.store.replaceTarget(() => sealed, {})
  const revoke: typeof network.revoke = async (...given) => {
    await clock.advance(6_000)
    await network.revoke(...given)
    await clock.advance(6_000)
  }
  const knownKeys = async (): Promise<string[]> => {
    const listed = (await ann.call('secrets.list')) as {
      secrets: { content: string; name: string }[]
    }
    return listed.secrets.flatMap(({ content, name }) => (content === 'node-key' ? [name] : []))
  }
  return { network, ann, bob, cat, deps, target, revoke, knownKeys }
}

it('assumes the node of an older target, and lets that be accepted once', async () => {
  const { ann, bob, deps, target, revoke, knownKeys } = await createNetwork()
  await revoke(bob)
  await assumeIdentity(deps, await deps.store.target({}), {})
  expect(await knownKeys()).toEqual([ann.id])
  await ann.call('secrets.accept', { ids: ['node-key'] })
  await noteIdentity(deps, { target, node: ann.id }, {})
  expect(await knownKeys()).toEqual([])
})

it('names a key until it is revoked, and refuses to accept it after a theft', async () => {
  const { ann, bob, cat, deps, target, revoke, knownKeys } = await createNetwork()
  for (const { id: node } of [bob, cat]) await noteIdentity(deps, { target, node }, {})
  await revoke(bob, 'compromised')
  expect(await knownKeys()).toEqual([cat.id])
  await expect(ann.call('secrets.accept', { ids: ['node-key'] })).rejects.toThrow('replace-key')
  await revoke(cat)
  expect(await knownKeys()).toEqual([])
})

it('remembers the readers after backups are turned off, and adds no later node', async () => {
  const { network, ann, bob, deps, target, revoke, knownKeys } = await createNetwork()
  await noteIdentity(deps, { target, node: ann.id }, {})
  await deps.store.replaceTarget(() => undefined, {})
  await closeFormerRepositories(deps, {})
  await revoke(await network.add('full'))
  expect(await knownKeys()).toEqual([])
  await revoke(bob)
  expect(await knownKeys()).toEqual([ann.id])
})
