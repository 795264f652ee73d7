import { defineComponent } from '@mycelium/component'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import { expect, it, vi } from 'vitest'
import { kubernetesComponent } from '../../src/component/component.ts'
import type { Context } from '../../src/component/context.ts'
import { RosterStore } from '../../src/component/store.ts'

const PATIENCE = { timeout: 20_000 }
const components = [
  defineComponent({ name: 'kubernetes', loadSecret: () => kubernetesComponent.loadSecret!() }),
]

it('names the keys of a cluster that a revoked full node had, until it is erased', async () => {
  await using network = await createTestNetwork({}, { components, nodes: ['full', 'full'] })
  const [ann, bob] = network.nodes as [TestNode, TestNode]
  await using roster = new RosterStore(await ann.contextWith<Context>(['state']))
  await roster.change(() => ({ distribution: 'k3s', machines: [] }), {})
  await vi.waitFor(() => expect(JSON.stringify(roster.known)).toContain(bob.id), PATIENCE)
  await network.revoke(bob)
  expect(await ann.call('secrets.list')).toMatchObject({ secrets: [{ id: 'kubernetes-keys' }] })
  await roster.change(() => undefined, {})
  expect(await ann.call('secrets.list')).toEqual({ secrets: [] })
})

it('names the credentials of a revoked agent, but nothing for another light node', async () => {
  const nodes = ['full', 'light', 'light'] as const
  await using network = await createTestNetwork({}, { components, nodes })
  const [ann, agent, other] = network.nodes as [TestNode, TestNode, TestNode]
  await using roster = new RosterStore(await ann.contextWith<Context>(['state']))
  const machines = [{ node: agent.id, name: 'pi', role: 'agent', index: 2 }] as const
  await roster.change(() => ({ distribution: 'k3s', machines }), {})
  await vi.waitFor(() => expect(roster.known).toHaveProperty(['agents', 'holders']), PATIENCE)
  await roster.change((now) => ({ ...now!, machines: [] }), {})
  for (const node of [other, agent]) await network.revoke(node)
  expect(await ann.call('secrets.list')).toMatchObject({
    secrets: [{ id: 'kubernetes-agent', nodes: [agent.id] }],
  })
})
