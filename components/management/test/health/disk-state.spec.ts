import { expect, it } from 'vitest'
import { type DiskCheck, DiskState, FULL_CHECKS_MAX } from '../../src/core/health/disk-state.ts'

const LOW = 'nearly-full'

type Check = DiskCheck<string>

function play(...checks: Check[]): Check[] {
  const state = new DiskState<string>()
  return checks.map((found) => (state.checked(found), state.current))
}

it('a full disk stays full until it has room', () => {
  const checks = play(LOW, 'full', LOW, 'full', LOW, undefined, LOW)
  expect(checks).toEqual([LOW, 'full', 'full', 'full', 'full', undefined, LOW])
})

it('a disk that keeps a little room is only nearly full after a while', () => {
  const low = Array.from({ length: FULL_CHECKS_MAX + 1 }, (): Check => LOW)
  expect(play('full', ...low).slice(-2)).toEqual(['full', LOW])
})
