import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { REGION_BYTES } from '../src/core/disk-history/disk-history.ts'
import { A, B, C, holds, ID, MIB, Network } from './storage-kit.ts'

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

test.each([
  ['fewer replicas', [A]],
  ['a move', [A, C]],
])('%s: a replica is repaired from the one that leaves', async (_, nodes) => {
  await using network = await Network.of([A, B, C])
  await network.makePatient(A)
  await network.engine(A).create(ID, { sizeBytes: 12 * MIB }, [A, B])
  const data = randomBytes(8192)
  const first = await network.open(A)
  await first.write(9 * MIB, data, { fua: true })
  await first.moveTo([...new Set([B, ...nodes])])
  await first[Symbol.asyncDispose]()
  for (const node of nodes) await network.spoil(node, 9 * MIB)
  const volume = await network.open(A)
  await volume.moveTo(nodes)
  expect(await holds(volume, 9 * MIB, data)).toBe(true)
})

test('each reduction verifies the replica again', async () => {
  await using network = await Network.of([A, B])
  await network.makePatient(A)
  await network.engine(A).create(ID, { sizeBytes: MIB }, [A, B])
  const volume = await network.open(A)
  const data = randomBytes(4096)
  await volume.write(0, data, { fua: true })
  for (const nodes of [[A], [A, B]]) await volume.moveTo(nodes)
  await network.spoil(A, 0)
  await volume.moveTo([A])
  expect(await holds(volume, 0, data)).toBe(true)
})

test('a new replica reports how far its copy is', async () => {
  await using network = await Network.of([A, B])
  await network.makePatient(A)
  await network.engine(A).create(ID, { sizeBytes: 4 * REGION_BYTES }, [A])
  const reports: object[] = []
  network.engine(A).addEventListener('copying', ({ detail }) => reports.push(detail))
  await (await network.open(A)).moveTo([A, B])
  expect(reports).toEqual([0, 25, 50, 75].map((percent) => ({ id: ID, node: B, percent })))
})
