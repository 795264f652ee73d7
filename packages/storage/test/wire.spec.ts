import { crc32 } from 'node:zlib'
import { expect, test } from 'vitest'
import {
  CHANGES_BYTES,
  LOAN_MIN,
  PIECE_BYTES,
  VOLUME_BYTES_MAX,
  ZEROES_BYTES,
} from '../src/constants.ts'
import type { Reply, Request, SnapshotRequest } from '../src/core/messages.ts'
import { StorageFormatError } from '../src/errors.ts'
import { decodeReply, decodeRequest, encodeFrame } from '../src/wire.ts'

const encode = (message: Request | SnapshotRequest | Reply): Uint8Array =>
  encodeFrame({ id: 7, message }, crc32)
const hello: Request = {
  type: 'hello',
  epoch: 2n ** 63n + 1n,
  sizeBytes: 4096,
  disk: 'd',
  isNew: true,
}

test('messages at their limits round-trip', () => {
  const requests: (Request | SnapshotRequest)[] = [
    hello,
    { type: 'zero', offset: 2 ** 41, length: ZEROES_BYTES, mayUnmap: false },
    { type: 'read', offset: 0, length: PIECE_BYTES },
    { type: 'grow', sizeBytes: VOLUME_BYTES_MAX },
    { type: 'unmark', keep: [] },
    { type: 'lend', loan: 2 * LOAN_MIN - 1 },
    { type: 'snapshot', snapshot: 'x'.repeat(36) },
    { type: 'snapshot-read', snapshot: 'a', offset: 4096, length: PIECE_BYTES },
    { type: 'snapshot-changes', snapshot: 'a', since: 'b', offset: 0, length: CHANGES_BYTES },
    { type: 'snapshot-check', snapshot: 'a', offset: 2 ** 41 },
    {
      type: 'snapshot-repair',
      snapshot: 'a',
      offset: 0,
      length: 4096,
      bytes: new Uint8Array(4096),
    },
  ]
  const replies: Reply[] = [
    { type: 'marked', regions: [0, 9, 2 ** 20 - 1] },
    { type: 'hashed', hashes: [''] },
    { type: 'layout', extents: [{ length: VOLUME_BYTES_MAX, kind: 'hole' }] },
    { type: 'listed', snapshots: [] },
    { type: 'checked', offset: 2 ** 41, length: 4096 },
    { type: 'fault', fault: 'broken' },
  ]
  for (const message of requests)
    expect(decodeRequest(encode(message), crc32)).toEqual({ id: 7, message })
  for (const message of replies)
    expect(decodeReply(encode(message), crc32)).toEqual({ id: 7, message })
})

test('the version 1 encoding is stable', () => {
  expect(Buffer.from(encode(hello)).toString('hex', 4)).toBe(
    '01000100' + '0700000000000000' + '0100000000000080' + '0010000000000000' + '64',
  )
})

test('a welcome without the flag, as older releases send it, promises no snapshots', () => {
  const welcome = {
    type: 'welcome',
    disk: 'd',
    boot: 'b',
    keepsSnapshots: false,
    mayBeAhead: false,
  } as const
  const frame = encode(welcome)
  expect(Buffer.from(frame).toString('hex', 4, 8)).toBe('01810000')
  expect(decodeReply(frame, crc32).message).toEqual(welcome)
  const ahead = { ...welcome, mayBeAhead: true }
  expect(decodeReply(encode(ahead), crc32).message).toEqual(ahead)
})

test('out-of-range, truncated or corrupted frames are rejected', () => {
  const length = PIECE_BYTES + 4096
  const whole = encode(hello)
  const frames = [
    encode({ type: 'write', offset: 0, length, bytes: new Uint8Array(length) }),
    encode({ type: 'write', offset: 0, length: 4096, bytes: new Uint8Array(1) }),
    encode({ type: 'read', offset: 0, length }),
    encode({ type: 'read', offset: 1, length: 4096 }),
    encode({ type: 'zero', offset: 0, length: ZEROES_BYTES + 4096, mayUnmap: true }),
    encode({ type: 'unmark', keep: [2 ** 20] }),
    encode({ ...hello, disk: 'x'.repeat(37) }),
    ...[LOAN_MIN - 1, 2 * LOAN_MIN].map((loan) => encode({ type: 'lend', loan })),
    encode({ type: 'snapshot', snapshot: '../x' }),
    encode({ type: 'snapshot-read', snapshot: 'a', offset: 0, length }),
    encode({
      type: 'snapshot-changes',
      snapshot: 'a',
      since: 'b',
      offset: 0,
      length: CHANGES_BYTES + 4096,
    }),
    encode({ type: 'done' }),
    ...[...whole].flatMap((byte, at) => [whole.subarray(0, at), whole.with(at, byte ^ 1)]),
  ]
  for (const frame of frames) expect(() => decodeRequest(frame, crc32)).toThrow(StorageFormatError)
})
