/** Tests a volume with an unreachable replica. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { expect, test } from 'vitest'
import { startNode } from './start-node.ts'
import { A, B, holds, ID, MIB, Network } from './storage-kit.ts'

test('a failover does not wait for the replica of a node reported as unreachable', async () => {
  await using network = await Network.of([A])
  network.nodes.set(B, await startNode(network, { self: B, slowMs: 600_000 }))
  await network.engine(A).create(ID, { sizeBytes: MIB }, [A, B])
  const block = randomBytes(4096)
  await (await network.open(A)).write(0, block, { fua: true })
  await network.until('in-sync in-sync')
  await network.release()
  await network.stop(A)
  await using silent = createUnixChannels({}, { local: A, folder: join(network.root, 'links') })
  await silent.start()
  const taken = silent.accept('storage/')[Symbol.asyncIterator]().next()
  const volume = await network.open(B, { away: [A] })
  await taken
  expect(await holds(volume, 0, block)).toBe(true)
})
