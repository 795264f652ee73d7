import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import type { VolumeDeps } from '../../../src/component/deps.ts'
import { describeCopy } from '../../../src/component/replicas/local-replicas.ts'
import { Sweeper } from '../../../src/component/replicas/sweeper.ts'
import type { VolumeRecord } from '../../../src/core/record.ts'
import { A, B, ID, MIB, Network } from '../../storage-kit.ts'

/** Returns how many replicas the node has after it has seen this record. */
async function sweep(
  network: Network,
  self: NodeId,
  record: VolumeRecord,
  version = 1n,
): Promise<number> {
  const deps = {
    self,
    logger: { log: () => {} },
    holders: { leaseState: async () => ({ record, version }) },
    openVolumes: new Set(),
    definitions: { wasDeleted: async () => false },
    members: { isReached: () => true },
    rpc: {
      ask: (node: NodeId, { name }: { name: string }) =>
        describeCopy(join(network.root, node), name),
    },
  }
  const sweeper = new Sweeper(deps as unknown as VolumeDeps, join(network.root, self))
  await sweeper.sweep(() => false, new AbortController().signal)
  return network.copiesOn(self).length
}

test.for(['erased', 'older'])(
  'a restored record whose replica is %s does not cause another replica to be erased',
  async (kind) => {
    await using network = await Network.of([A, B])
    await network.engine(A).create(ID, { sizeBytes: MIB }, [A])
    const restored = await network.engine(A).status(ID)
    await (await network.open(B)).moveTo([A, B])
    if (kind === 'older') await network.stop(A)
    await (await network.open(B)).moveTo([B])
    await network.release()
    expect(network.copiesOn(A)).toHaveLength(kind === 'older' ? 1 : 0)
    expect(await sweep(network, B, restored)).toBe(1)
    expect(await sweep(network, A, await network.engine(B).status(ID))).toBe(0)
  },
)

test('an abandoned replica that was replaced meanwhile is set aside, and not erased', async () => {
  await using network = await Network.of([A, B])
  await network.engine(A).create(ID, { sizeBytes: MIB }, [A, B])
  await network.open(B)
  await network.release()
  const abandoned = (await network.engine(B).status(ID)).copies.filter(({ node }) => node === A)
  await network.stop(A)
  await (await network.open(B)).moveTo([B])
  await network.release()
  await sweep(network, A, { ...(await network.engine(B).status(ID)), abandoned })
  expect(readdirSync(join(network.root, A, 'copies'))).toEqual([
    expect.stringMatching(/[.]set-aside$/),
  ])
})

test('a replica from before a restore is set aside, although another has replaced it', async () => {
  await using network = await Network.of([A, B])
  await network.engine(A).create(ID, { sizeBytes: MIB }, [A, B])
  await network.stop(A)
  await (await network.open(B)).moveTo([B])
  await network.release()
  await sweep(network, A, await network.engine(B).status(ID), 1n << 32n)
  expect(network.copiesOn(A)).toEqual([expect.stringMatching(/[.]set-aside$/)])
})
