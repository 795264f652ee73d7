import type { NodeId } from '@mycelium/interface'
import { expect, test } from 'vitest'
import { COPIES_MAX, NODE_BYTES_MAX } from '../../src/constants.ts'
import { checkNodes, decodeRecord, encodeJson, encodeRecord } from '../../src/core/record.ts'
import { StorageFormatError } from '../../src/errors.ts'

const uid = '0'.repeat(32)
const copy = {
  node: 'a' as NodeId,
  disk: uid,
  boot: 'b'.repeat(36),
  state: 'in-sync',
  isLeaving: false,
} as const
const record = { uid, sizeBytes: 4096, copiesMin: 1, continuity: 1, copies: [copy] }
const names = (count: number, bytes = NODE_BYTES_MAX): NodeId[] =>
  Array.from({ length: count }, (_, at) => String(at).padEnd(bytes, 'x') as NodeId)

test('only valid version 1 records are decoded', () => {
  expect(decodeRecord(encodeJson({ version: 1, ...record }))).toEqual(record)
  const changes = [
    { version: 2 },
    { uid: '..' },
    { keyCheck: null },
    { sizeBytes: '4096' },
    { copies: [copy, copy] },
    { copies: [{ ...copy, state: 'stale' }] },
    { copies: null },
  ]
  for (const change of changes) {
    expect(() => decodeRecord(encodeJson({ version: 1, ...record, ...change }))).toThrow(
      StorageFormatError,
    )
  }
})

test('the largest record fits in a lease', () => {
  const copies = names(2 * COPIES_MAX).map((node) => ({ ...copy, node }))
  expect(encodeRecord({ ...record, keyCheck: uid, copies }).length).toBeLessThan(4000)
  checkNodes(names(COPIES_MAX), COPIES_MAX)
  for (const nodes of [[], names(COPIES_MAX + 1), names(1, NODE_BYTES_MAX + 1)]) {
    expect(() => checkNodes(nodes, 1)).toThrow(RangeError)
  }
})

test('a record with clients has version 2, which older releases refuse', () => {
  const external = { ...record, copies: [], clients: ['10.0.0.1:0/1'] }
  expect(encodeRecord(external)).toEqual(encodeJson({ version: 2, ...external }))
  expect(decodeRecord(encodeRecord(external))).toEqual(external)
  for (const change of [{ version: 1 }, { clients: [1] }, { copies: [copy] }])
    expect(() => decodeRecord(encodeJson({ version: 2, ...external, ...change }))).toThrow(
      StorageFormatError,
    )
})
