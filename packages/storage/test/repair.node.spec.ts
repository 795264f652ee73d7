import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { A, B, holds, ID, MIB, Network } from './storage-kit.ts'

test('reads that hit the same corruption share one repair', async () => {
  await using network = await Network.of([A, B])
  await network.makePatient(A)
  await network.engine(A).create(ID, { sizeBytes: MIB, copiesMin: 2 }, [A, B])
  const volume = await network.open(A)
  const data = randomBytes(8192)
  await volume.write(0, data, { fua: true })
  // Each repair of the region reports the second block, which is damaged on every replica.
  await Promise.all([network.spoil(A, 0), network.spoil(A, 4096), network.spoil(B, 4096)])
  let repairs = 0
  network.engine(A).addEventListener('damaged', () => repairs++)
  const reads = Array.from({ length: 16 }, () => holds(volume, 0, data.subarray(0, 4096)))
  expect(await Promise.all(reads)).not.toContain(false)
  expect(repairs).toBe(1)
})
