import { expect, it } from 'vitest'
import { Overflow, type OverflowConfig } from '../../src/core/overflow.ts'

const LEVELS = [0, 0.99, 1, 2, 0.81, 0.8, 0.99, 1, 0]

function statesOf(config: OverflowConfig): readonly string[] {
  const overflow = new Overflow()
  return LEVELS.map((level) => overflow.step(level, config))
}

it.each([
  ['paused', { emergencyPause: true, outputCommit: 'strict' }],
  ['paused', { emergencyPause: true, outputCommit: 'best-effort' }],
  ['degraded', { emergencyPause: false, outputCommit: 'strict' }],
  ['best-effort', { emergencyPause: false, outputCommit: 'best-effort' }],
] as const)('a writer is %s from a full buffer until there is room: %j', (state, config) => {
  const expected = ['normal', 'normal', state, state, state, 'normal', 'normal', state, 'normal']
  expect(statesOf(config)).toEqual(expected)
})

it('the overflow policy can change while the buffer is full', () => {
  const overflow = new Overflow()
  const outputCommit = 'strict'
  expect(overflow.step(1, { emergencyPause: true, outputCommit })).toBe('paused')
  expect(overflow.step(0.9, { emergencyPause: false, outputCommit })).toBe('degraded')
  expect(overflow.step(0.9, { emergencyPause: true, outputCommit })).toBe('paused')
})
