import { expect, it } from 'vitest'
import { OutageJudge } from '../../src/core/outage-judge.ts'

/** Both services have answered at 0, and an alert may take 30 s. */
function start() {
  const judge = new OutageJudge<'db' | 'web'>(30_000)
  const at = (seconds: number, isWell: boolean) =>
    judge.judge({ askedAt: seconds * 1_000, observer: 'nuc', isWell })
  for (const service of ['db', 'web'] as const) judge.served(service, 0)
  at(0, true)
  return { judge, at }
}

it('refuses "All is well" once one service has failed for 60 s', () => {
  const { judge, at } = start()
  judge.served('web', 58_000)
  expect(at(59, true)).toBeUndefined()
  expect(at(60, false)).toBeUndefined()
  expect(at(61, true)).toBe('db has failed for 61 s, but nuc says that all is well')
})

it('wants an alert that has not ended', () => {
  const { judge, at } = start()
  expect(at(89, false)).toBeUndefined()
  expect(at(90, false)).toBe('db has failed for 90 s, but there is no alert')
  judge.alerted('a', 'begun')
  expect(at(91, false)).toBeUndefined()
  judge.alerted('a', 'ended')
  expect(at(92, false)).toContain('no alert')
})

it('counts the time for an alert from the return of a node, but not that for the verdict', () => {
  const { judge, at } = start()
  judge.blackedOut()
  expect(at(100, true)).toContain('all is well')
  expect(at(189, false)).toBeUndefined()
  expect(at(190, false)).toContain('no alert')
})

it('measures the longest outage since it was last asked', () => {
  const { judge } = start()
  for (const time of [5, 25, 26]) judge.served('db', time)
  expect([judge.takeLongestMs(), judge.takeLongestMs()]).toEqual([20, 0])
})
