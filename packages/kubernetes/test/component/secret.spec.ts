import { defineComponent } from '@mycelium/component'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import { expect, it, vi } from 'vitest'
import type { Context } from '../../src/component/context.ts'
import { CLUSTER_SECRET } from '../../src/component/secret.ts'
import { RosterStore } from '../../src/component/store.ts'

const PATIENCE = { timeout: 20_000 }

it('names the keys of a cluster that a revoked full node had, until it is erased', async () => {
  const components = [
    defineComponent({ name: 'kubernetes', loadSecret: async () => CLUSTER_SECRET }),
  ]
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
