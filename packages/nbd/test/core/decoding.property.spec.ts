/** Decoding valid and invalid input does not depend on how it is split into chunks. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describe, test } from 'vitest'
import { OPTION_BYTES_MAX, REQUEST_BYTES_MAX, REQUESTS_MAX } from '../../src/constants.ts'
import { ByteQueue } from '../../src/core/byte-queue.ts'
import { type ExportView, Handshake } from '../../src/core/handshake.ts'
import { Requests } from '../../src/core/requests.ts'

const SIZE = 2 ** 20
const target = { sizeBytes: SIZE, isReadOnly: false }
const agreement = { exportName: '', isStructured: true, hasAllocation: true }
const exports: readonly ExportView[] = [
  { name: 'a', description: '', sizeBytes: SIZE, isReadOnly: false, preferredBytes: 4_096 },
]

function cut(bytes: Uint8Array, sizes: readonly number[]): readonly Uint8Array[] {
  const pieces: Uint8Array[] = []
  for (let at = 0, index = 0; at < bytes.length; index++) {
    const size = sizes[index % sizes.length] ?? 1
    pieces.push(bytes.subarray(at, at + size))
    at += size
  }
  return pieces
}

const sizes = fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1, maxLength: 8 })
const number = (bits: number): fc.Arbitrary<number> => fc.integer({ min: 0, max: 2 ** bits - 1 })

const request = fc
  .record({
    flags: fc.oneof(fc.constant(0), number(16)),
    command: fc.oneof(fc.constantFrom(0, 1, 1, 3, 4, 5, 6, 7), number(16)),
    offset: fc.oneof(number(20), fc.maxSafeNat()),
    length: fc.oneof(number(9), number(32)),
  })
  .map((fields) => ({ ...fields }))
  .filter(({ command, length }) => command !== 2 && (command !== 1 || length < 512))

function encode({ flags, command, offset, length }: { [key: string]: number }): Buffer {
  const bytes = Buffer.alloc(28 + (command === 1 ? (length ?? 0) : 0), length)
  bytes.writeUInt32BE(0x25609513)
  bytes.writeUInt16BE(flags ?? 0, 4)
  bytes.writeUInt16BE(command ?? 0, 6)
  bytes.writeBigUInt64BE(7n, 8)
  bytes.writeBigUInt64BE(BigInt(offset ?? 0), 16)
  bytes.writeUInt32BE(length ?? 0, 24)
  return bytes
}

describe('requests', () => {
  test('decode identically however the input is split', async () => {
    await fc.assert(
      fc.property(fc.array(request, { maxLength: 20 }), sizes, (all, pieceSizes) => {
        const queue = new ByteQueue()
        const requests = new Requests(queue, agreement)
        const found: object[] = []
        for (const piece of cut(Buffer.concat(all.map(encode)), pieceSizes)) {
          queue.push(piece)
          for (let action = requests.next(target); action; action = requests.next(target)) {
            if (action.type === 'disconnect') return assert.fail(action.why)
            const { flags, command, offset, length, payload, refusal } = action.request
            const hasPayload = command === 1 && refusal === undefined
            assert.equal(payload?.length, hasPayload ? length : undefined)
            assert.ok(payload?.every((byte) => byte === length % 256) ?? true)
            found.push({ flags, command, offset, length })
            requests.answered(action.request)
          }
        }
        assert.deepEqual(found, all)
        assert.equal(queue.length, 0)
      }),
    )
  })

  test('never exceed the count and byte limits, for any input', async () => {
    await fc.assert(
      fc.property(fc.array(request, { maxLength: 300 }), fc.array(number(8)), (all, rest) => {
        const queue = new ByteQueue()
        const requests = new Requests(queue, agreement)
        queue.push(Buffer.concat([...all.map(encode), Buffer.from(rest)]))
        let [count, bytes] = [0, 0]
        for (let action = requests.next(target); action; action = requests.next(target)) {
          if (action.type === 'disconnect') break
          const { command, length, refusal } = action.request
          count++
          if (refusal === undefined && command < 2) bytes += length
        }
        assert.ok(count <= REQUESTS_MAX && bytes <= REQUEST_BYTES_MAX)
      }),
    )
  })
})

test('options: any bytes are answered, skipped or rejected, with bounded output', async () => {
  const option = fc
    .record({
      option: fc.oneof(number(4), number(32)),
      data: fc.oneof(
        fc.uint8Array({ maxLength: 60 }),
        fc.constant(Uint8Array.from(Buffer.from('000000016100020001000300', 'hex'))),
        fc.constant(new Uint8Array(OPTION_BYTES_MAX + 1)),
      ),
      isCut: fc.boolean(),
    })
    .map(({ option: code, data, isCut }) => {
      const head = Buffer.from('IHAVEOPT........')
      head.writeUInt32BE(code, 8)
      head.writeUInt32BE(data.length + (isCut ? 1 : 0), 12)
      return Buffer.concat([head, data])
    })
  const flags = fc.constantFrom(Buffer.of(0, 0, 0, 3), Buffer.of(0, 0, 0, 0), Buffer.of(9, 9, 9, 9))
  /** Returns all responses as one string. */
  const run = (pieces: readonly Uint8Array[]): string => {
    const queue = new ByteQueue()
    const handshake = new Handshake(queue)
    let said = ''
    for (const piece of [new Uint8Array(), ...pieces]) {
      queue.push(piece)
      for (let action = handshake.next(exports); action; action = handshake.next(exports)) {
        said += `${action.type} ${Buffer.from(action.bytes).toString('hex')}\n`
        if (action.type !== 'send') return said
      }
    }
    return said
  }
  await fc.assert(
    fc.property(flags, fc.array(option, { maxLength: 8 }), sizes, (begin, options, pieceSizes) => {
      const bytes = Buffer.concat([begin, ...options])
      const said = run([bytes])
      assert.ok(said.startsWith('send 4e42444d41474943'))
      assert.equal(run(cut(bytes, pieceSizes)), said)
      assert.ok(said.length < 1_000 * (options.length + 1))
    }),
  )
})
