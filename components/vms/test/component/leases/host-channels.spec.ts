import type { NodeId } from '@mycelium/interface'
import { MemoryNetwork } from '@mycelium/test-support/memory-network'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createHostLeases } from '../../../src/component/leases/host-channels.ts'
import { controlPurpose, leasesPurpose } from '../../../src/host-protocol/purposes.ts'

it("a remote host gets leases under its node's name, and no control channel", async () => {
  const [self, other] = ['a', 'b'] as [NodeId, NodeId]
  const network = new MemoryNetwork()
  const served: NodeId[] = []
  const run = new AbortController()
  onTestFinished(() => run.abort())
  const listener = { serve: async (delegate: NodeId) => void served.push(delegate) }
  const context = {
    ...peerDepsOf(),
    channels: network.provider(self),
    logger: { log: () => {} },
    leaseDoor: listener,
  }
  await createHostLeases(context).start?.(run)
  await network.provider(other).open(self, leasesPurpose('db'))
  const control = await network.provider(other).open(self, controlPurpose('db'))
  await vi.waitFor(() => expect(control.state).not.toBe('open'))
  expect(served).toEqual(['b/db'])
})
