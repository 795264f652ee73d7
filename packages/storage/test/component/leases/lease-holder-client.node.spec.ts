import type { FencingLease, NodeId } from '@mycelium/interface'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, onTestFinished, test } from 'vitest'
import { PeerRpc } from '../../../src/component/peer-rpc.ts'
import type { VolumeDefinition } from '../../../src/component/definitions/definition.ts'
import { LeaseHolderClient } from '../../../src/component/leases/lease-holder-client.ts'
import { OpenVolumes } from '../../../src/component/leases/open-volumes.ts'
import { createSystemClock } from '@mycelium/interface/system'
import { A, B, C, ID, MIB, Network } from '../../storage-kit.ts'

function partsOn(
  network: Network,
  self: NodeId,
  signal: AbortSignal,
): { openVolumes: OpenVolumes; holders: LeaseHolderClient } {
  const node = { ...network.nodes.get(self)!, self, clock: createSystemClock() }
  const openVolumes = new OpenVolumes({ ...node, logger: { log: () => {} } })
  onTestFinished(() => openVolumes[Symbol.asyncDispose]())
  const rpc = new PeerRpc({
    ...{ ...node, ...peerDepsOf([A, B]), logger: { log: () => {} } },
    answer: () => openVolumes.giveWay(ID).then(() => openVolumes.useOf(ID)),
  })
  void rpc.serve(signal) // ends with the channels
  const definitions = { change: () => Promise.resolve() }
  return { openVolumes, holders: new LeaseHolderClient({ ...node, rpc, definitions }) }
}

test.for([A, B])(
  'maintenance that would never finish yields to a user on %s',
  async (on, { signal }) => {
    const network = await Network.of([A, B])
    onTestFinished(() => network[Symbol.asyncDispose]())
    await network.engine(A).create(ID, { sizeBytes: MIB }, [A])
    const reconciler = partsOn(network, A, signal)
    const { openVolumes, holders } = on === A ? reconciler : partsOn(network, on, signal)
    const maintenance = reconciler.openVolumes
      .perform(ID, { type: 'move', nodes: [A, C] }, signal)
      .catch(String)
    await network.until('in-sync stale')
    const volume = { id: ID, name: ID } as VolumeDefinition
    const acquire = (until: AbortSignal) => holders.acquire(volume, {}, until)
    const open = (lease: FencingLease) => network.engine(on).attach(ID, lease)
    await openVolumes.use(volume, { acquire, open }, signal)
    expect(await maintenance).toContain('a user wants the volume')
  },
)
