import { expect, test } from 'vitest'
import { StallHistory } from '../../../src/core/health/stall-history.ts'

type Cause = Parameters<StallHistory['add']>[0]['cause']

/** Returns a history with one stall every 20 s, of which the last ends at 0. */
function historyOf(ms: number, causes: readonly Cause[]): StallHistory {
  const history = new StallHistory()
  causes.forEach((cause, index) => history.add({ cause, ms }, (index + 1 - causes.length) * 20_000))
  return history
}

test.each<[string, number, Cause[], string | undefined]>([
  ['five long stalls', 2_000, ['cpu', 'disk', 'memory', 'disk', 'disk'], 'disk'],
  ['four long stalls', 9_000, ['cpu', 'cpu', 'cpu', 'cpu'], undefined],
  ['five short stalls', 1_999, ['cpu', 'cpu', 'cpu', 'cpu', 'cpu'], undefined],
  ['stalls that show no shortage', 9_000, ['cpu', 'paused', 'busy', 'cpu', 'cpu'], undefined],
])('the shortage after %s', (_, ms, causes, shortage) => {
  expect(historyOf(ms, causes).shortage(0)).toBe(shortage)
})

test('the shortage ends when the stalls are three minutes old', () => {
  const history = historyOf(2_000, ['cpu', 'cpu', 'cpu', 'cpu', 'cpu'])
  expect([history.shortage(99_999), history.shortage(100_000)]).toEqual(['cpu', undefined])
})

test('a stall of many processes counts once', () => {
  const history = new StallHistory()
  const areNew = [0, 10, 20, 30, 40, 50].map((at) => history.add({ cause: 'cpu', ms: 5_000 }, at))
  expect(areNew).toEqual([true, false, false, false, false, false])
  expect(history.shortage(50)).toBeUndefined()
})
