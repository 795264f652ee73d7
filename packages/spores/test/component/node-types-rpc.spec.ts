import type { NodeContext } from '@mycelium/component'
import type { MessageTransport, NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { PeerRpc } from '../../src/component/node-types/peer-rpc.ts'
import type { PromotionReconciler } from '../../src/component/node-types/reconciler.ts'

/** Returns the response of a node whose only authority is `boss`. A refusal uses nothing else. */
async function answer(from: string, request: object): Promise<string> {
  const membership = { node: 'self', status: () => ({ network: { authorities: ['boss'] } }) }
  const context = { membership } as unknown as NodeContext
  const rpc = new PeerRpc(context, {} as MessageTransport, {} as PromotionReconciler)
  const bytes = await rpc.answer(from as NodeId, Buffer.from(JSON.stringify(request)))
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
