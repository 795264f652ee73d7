import { crc32 } from 'node:zlib'
import * as fc from 'fast-check'
import { DiskMap, REGION_BYTES } from '@mycelium/storage/core'
import { expect, test } from 'vitest'
import {
  decodeDiskMessage,
  type DiskMessage,
  encodeDiskMessage,
  HEAD_BYTES,
} from '../../src/disk/wire.ts'
import { DiskError } from '../../src/errors.ts'

const SIZE_BYTES = 20 * REGION_BYTES

const fencing = fc.bigInt({ min: 0n, max: 2n ** 63n - 1n })
const epoch = fc.maxSafeNat()
const regions = fc.uniqueArray(fc.nat(19)).map((found) => {
  const map = new DiskMap(SIZE_BYTES, REGION_BYTES)
  for (const region of found) map.add(region * REGION_BYTES, 1)
  return map
})
const write = fc
  .record({
    offset: fc.nat(SIZE_BYTES - 50),
    length: fc.integer({ min: 1, max: 50 }),
    bytes: fc.option(fc.uint8Array({ minLength: 1, maxLength: 50 }), { nil: undefined }),
  })
  .map(({ offset, length, bytes }) =>
    bytes ? { offset, length: bytes.length, bytes } : { offset, length },
  )
const message: fc.Arbitrary<DiskMessage> = fc.oneof(
  fc.record({
    type: fc.constant('offer' as const),
    sizeBytes: epoch,
    ends: fc.array(fc.record({ fencing, epoch })),
  }),
  fc.constant({ type: 'origin' as const }),
  fc.constant({ type: 'origin' as const, packs: true }),
  fc.constant({ type: 'offer' as const, sizeBytes: 1, ends: [], packs: true }),
  fc.record({
    type: fc.constant('report' as const),
    busyMs: fc.nat(),
    diskMs: fc.nat(),
    readMs: fc.nat(),
    readBytes: fc.nat(),
  }),
  fc.constant({ type: 'continue' as const }),
  fc.record({
    type: fc.constant('origin' as const),
    origin: fc.record({ fencing, epoch, later: regions }),
  }),
  fc.record({
    type: fc.constant('origin' as const),
    origin: fc.record({ fencing, epoch, later: regions, attempt: epoch }),
    resumes: fc.constant(true),
  }),
  fc.record({ type: fc.constant('compare' as const), epoch, regions }),
  fc.record({ type: fc.constant('compare' as const), epoch, regions, attempt: epoch }),
  fc.record({ type: fc.constant('check' as const), first: epoch, count: epoch }),
  fc.record({ type: fc.constant('fetch' as const), offset: epoch }),
  fc.constant({ type: 'origin' as const, resumes: true, scrubs: true }),
  fc.record({ type: fc.constant('compared' as const), count: epoch }),
  fc.record({
    type: fc.constant('lineage' as const),
    lineage: fc.array(fc.record({ fencing, from: epoch, end: epoch })),
  }),
  fc.record({
    type: fc.constant('sums' as const),
    first: epoch,
    sums: fc.uint8Array({ maxLength: 4 }).map((tags) => Buffer.alloc(tags.length * 16, tags[0])),
  }),
  fc.record({ type: fc.constant('writes' as const), epoch, writes: fc.array(write) }),
  fc.record({
    type: fc.constant('writes' as const),
    epoch,
    writes: fc.array(write),
    isUnflushed: fc.constant(true),
  }),
  fc.record({ type: fc.constant('snapshot' as const), epoch, name: fc.string({ minLength: 1 }) }),
)

/** Serializes a value for comparison, with maps as lists of their parts. */
const plain = (value: unknown): string =>
  JSON.stringify(value, (_, one: unknown) => {
    if (one instanceof DiskMap) return [...one]
    return typeof one === 'bigint' ? `${one}` : one
  })

test('messages round-trip', async () => {
  await fc.assert(
    fc.property(message, (sent) => {
      const found = decodeDiskMessage(encodeDiskMessage(sent), SIZE_BYTES)
      expect(plain({ ...found, sums: undefined })).toBe(plain({ ...sent, sums: undefined }))
      if (sent.type === 'sums' && found.type === 'sums') {
        expect(Buffer.compare(sent.sums, found.sums)).toBe(0)
      }
    }),
  )
})

/** Repairs the header's length and checksum, so that the decoder reaches the body. */
function mend(broken: Uint8Array): Uint8Array {
  const bytes = Buffer.from(broken)
  if (bytes.length < HEAD_BYTES) return bytes
  bytes.write('MDSK', 'latin1')
  bytes.writeUInt32LE(bytes.length - HEAD_BYTES, 16)
  bytes.writeUInt32LE(crc32(bytes.subarray(HEAD_BYTES), crc32(bytes.subarray(0, 20))), 20)
  return bytes
}

test('a corrupt message throws a DiskError, or its writes lie within the disk', async () => {
  const change = fc.record({ at: fc.nat(200), to: fc.nat(255) })
  await fc.assert(
    fc.property(message, fc.array(change), fc.nat(60), (sent, changes, cut) => {
      const bytes = encodeDiskMessage(sent)
      for (const { at, to } of changes) if (at < bytes.length) bytes[at] = to
      const short = bytes.subarray(0, bytes.length - Math.min(cut, bytes.length))
      for (const broken of [short, mend(bytes), mend(short)]) {
        try {
          const found = decodeDiskMessage(broken, SIZE_BYTES)
          if (found.type !== 'writes') continue
          for (const { offset, length, bytes: data } of found.writes) {
            expect(offset + length).toBeLessThanOrEqual(SIZE_BYTES)
            expect(data?.length ?? length).toBe(length)
          }
        } catch (error) {
          if (!(error instanceof DiskError)) throw error
        }
      }
    }),
    { numRuns: 5_000 },
  )
})
