import { expect, it } from 'vitest'
import { type DiskCheck, DiskState, FULL_CHECKS_MAX } from '../../src/core/health/disk-state.ts'

const LOW = 'nearly-full'

function play(...checks: DiskCheck[]): DiskCheck[] {
  const state = new DiskState()
  return checks.map((found) => (state.checked(found), state.current))
}

it('a full disk stays full until it has room', () => {
  const checks = play(LOW, 'full', LOW, 'full', LOW, undefined, LOW)
  expect(checks).toEqual([LOW, 'full', 'full', 'full', 'full', undefined, LOW])
})

it('a disk that keeps a little room is only nearly full after a while', () => {
  const low = Array.from({ length: FULL_CHECKS_MAX + 1 }, (): DiskCheck => LOW)
  expect(play('full', ...low).slice(-2)).toEqual(['full', LOW])
})
