import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import {
  AddressChecks,
  ANSWER_MS,
  CHECK_INTERVAL_MS,
  MISSES_MAX,
} from '../../src/core/address-checks.ts'

const HELD = { address: '192.168.1.240', holder: 'ann' as NodeId }

function missing(count: number): AddressChecks {
  const checks = new AddressChecks()
  for (let miss = 0; miss < count; miss++) {
    expect(checks.due([HELD], miss * ANSWER_MS)).toEqual([HELD])
    checks.note(HELD.address, false, miss * ANSWER_MS)
  }
  return checks
}

it('calls an address silent only after a row of misses, and until it answers', () => {
  expect(missing(MISSES_MAX - 1).silent).toEqual([])
  const checks = missing(MISSES_MAX)
  expect(checks.silent).toEqual([HELD.address])
  checks.note(HELD.address, true, 0)
  expect(checks.silent).toEqual([])
  expect(checks.due([HELD], CHECK_INTERVAL_MS - 1)).toEqual([])
  expect(checks.due([HELD], CHECK_INTERVAL_MS)).toEqual([HELD])
})

it.each([[[]], [[{ ...HELD, holder: 'bob' as NodeId }]]])(
  'forgets the misses of a former holder',
  (held) => {
    const checks = missing(MISSES_MAX)
    expect(checks.due(held, 0)).toEqual(held)
    expect(checks.silent).toEqual([])
  },
)
