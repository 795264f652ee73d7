import type { NodeContext } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it } from 'vitest'
import { PeerRpc } from '../../../src/component/node-types/peer-rpc.ts'
import type { PromotionReconciler } from '../../../src/component/node-types/reconciler.ts'

/** Returns the response of a node whose only authority is `boss`. A refusal uses nothing else. */
async function answer(from: string, request: object): Promise<string> {
  const [clock, nodes] = [createVirtualClock(), ['self', from] as NodeId[]]
  const [own, other] = createMemoryTransports({ clock }, nodes).transports
  const context = { ...peerDepsOf(['boss']), transport: () => own } as unknown as NodeContext
  using _rpc = new PeerRpc(context, {} as PromotionReconciler)
  const asked = other!.request(own!.self, Buffer.from(JSON.stringify(request)))
  const [bytes] = await Promise.all([asked, clock.advance(100)])
  return Buffer.from(bytes).toString()
}

it('refuses every request of a member that is no authority', async () => {
  for (const type of ['promote', 'demote', 'auto', 'full-node-work', 'certificate']) {
    expect(await answer('member', { type, certificate: '' })).toContain('only authorities')
  }
})

it('tells an authority that it does not know a request', async () => {
  expect(await answer('boss', { type: 'later' })).toContain('too old')
})
