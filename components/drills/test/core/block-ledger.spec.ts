import { beforeEach, expect, test } from 'vitest'
import { BLOCK_BYTES, BlockLedger, contentOf } from '../../src/core/block-ledger.ts'

let ledger: BlockLedger
beforeEach(() => void (ledger = new BlockLedger(4)))

const judge = (version: number): string => ledger.read(1, contentOf(1, version))?.kind ?? 'ok'

function write(): number {
  const version = ledger.begin(1)
  ledger.written(1, version)
  return version
}

test('a new disk holds zeroes', () => {
  expect(ledger.read(3, new Uint8Array(BLOCK_BYTES))).toBeUndefined()
})

test('data older than a flush is missing, and older than an acknowledged write is stale', () => {
  const early = [0, write(), write()]
  ledger.flushed()
  expect([...early, write(), write()].map(judge).join()).toBe('missing,missing,stale,stale,ok')
})

test.for([0, 1, 2])('any unacknowledged write may win, but then must persist: %i', (done) => {
  const versions = [write(), ledger.begin(1), ledger.begin(1)]
  expect(judge(versions[done]!)).toBe('ok')
  expect(versions.map(judge)).toEqual(['stale', 'stale', 'stale'].with(done, 'ok'))
})

test('a flush does not cover an unacknowledged write', () => {
  ledger.begin(1)
  ledger.flushed()
  expect(judge(0)).toBe('ok')
})

test('an unacknowledged write must not take effect after a later one', () => {
  const late = ledger.begin(1)
  write()
  expect(judge(late)).toBe('stale')
})

test.for<[string, Uint8Array]>([
  ['another block', contentOf(2, 2)],
  ['a version to come', contentOf(1, 3)],
  ['a flipped bit', contentOf(1, 2).with(-1, 1)],
  [
    'halves of two writes',
    Uint8Array.of(...contentOf(1, 2).slice(0, 512), ...contentOf(1, 1).slice(512)),
  ],
  ['too few bytes', contentOf(1, 2).slice(0, 512)],
])('detects damage: %s', ([, bytes]) => {
  write()
  write()
  expect(ledger.read(1, bytes)?.kind).toBe('damaged')
})
