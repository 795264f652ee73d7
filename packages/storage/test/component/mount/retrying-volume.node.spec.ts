import { randomBytes } from 'node:crypto'
import { expect, test } from 'vitest'
import { RetryingVolume } from '../../../src/component/mount/retrying-volume.ts'
import type { VolumeAttachment } from '../../../src/index.ts'
import { A, B, holds, ID, MIB, Network } from '../../storage-kit.ts'

test('a mount survives a lost lease, but fails permanently after another writer', async () => {
  await using network = await Network.of([A, B])
  const engine = network.engine(A)
  await engine.create(ID, { sizeBytes: 4 * MIB }, [A, B])
  const { continuity: resume } = await engine.status(ID)
  let attachment: VolumeAttachment | undefined
  let beforeAttach = (): Promise<unknown> => Promise.resolve()
  const failures: unknown[] = []
  await using volume = new RetryingVolume({
    id: ID,
    sizeBytes: 4 * MIB,
    onFailed: (error) => failures.push(error),
    attach: async () => {
      await attachment?.[Symbol.asyncDispose]()
      await beforeAttach()
      await network.release()
      network.writer = await engine.acquire(ID)
      attachment = await engine.attach(ID, network.writer, { resume })
      return { socket: new URL(attachment.uri).searchParams.get('socket')!, exportName: ID }
    },
  })
  const bytes = randomBytes(3 * MIB)
  await volume.write(0, bytes)
  await network.release()
  await Promise.all([
    volume.writeZeroes(0, MIB),
    volume.write(MIB, Buffer.alloc(MIB, 7), { fua: true }),
  ])
  expect(await holds(volume, 0, bytes.fill(0, 0, MIB).fill(7, MIB, 2 * MIB))).toBe(true)
  beforeAttach = () => network.open(B)
  await network.release()
  await expect(volume.write(0, bytes)).rejects.toMatchObject({ code: 'ERR_VOLUME_IO' })
  expect(failures).toMatchObject([{ code: 'ERR_STORAGE_WRITES_LOST' }])
})
