import { expect, it } from 'vitest'
import { afterProbe, type ProbeState } from '../../../src/core/discovery/health-check.ts'

/** Returns the health after each result, with `+` for passing and `-` for failing. */
function healthAfter(results: string): string {
  let state: ProbeState | undefined
  return results.replaceAll(/./g, (result) => {
    state = afterProbe(state, result === '+', { failAfter: 3, passAfter: 2 })
    return state.health === 'passing' ? '+' : '-'
  })
}

it.each([
  ['the first result counts at once', '-', '-'],
  ['failures count only in a row', '+--+--+---', '+++++++++-'],
  ['successes count only in a row', '-+-++--', '----+++'],
])('%s', (_, results, expected) => {
  expect(healthAfter(results)).toBe(expected)
})
