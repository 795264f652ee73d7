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
  at(59, true)
  at(60, false)
  expect(judge.failed('db', 60_500)).toBeUndefined()
  at(61, true)
  at(62, false)
  expect(judge.failed('web', 63_000)).toBeUndefined()
  expect(judge.failed('db', 63_000)).toBe('db has failed for 61 s, but nuc says that all is well')
})

it('accepts "All is well" if the first attempt after it succeeds', () => {
  const { judge, at } = start()
  at(61, true)
  expect(judge.failed('db', 60_000)).toBeUndefined()
  judge.served('db', 62_000)
  expect(judge.failed('db', 63_000)).toBeUndefined()
})

it('judges a service that has never answered from the first attempt', () => {
  const judge = new OutageJudge<'db'>(30_000)
  judge.failed('db', 0)
  judge.judge({ askedAt: 60_000, observer: 'nuc', isWell: true })
  expect(judge.failed('db', 61_000)).toContain('db has failed for 60 s')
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
  at(100, true)
  expect(judge.failed('db', 101_000)).toContain('all is well')
  expect(at(189, false)).toBeUndefined()
  expect(at(190, false)).toContain('no alert')
})

it('gives a new sender the time for an alert again', () => {
  const { judge, at } = start()
  judge.disturbed(80_000)
  expect(at(109, false)).toBeUndefined()
  expect(at(110, false)).toContain('no alert')
})

it('measures the longest outage since it was last asked', () => {
  const { judge } = start()
  for (const time of [5, 25, 26]) judge.served('db', time)
  expect([judge.takeLongestMs(), judge.takeLongestMs()]).toEqual([20, 0])
})
