import { expect, it } from 'vitest'
import { SILENCE_MS_MAX, WaitNotice } from '../src/wait-notice.ts'
import { ManualClock } from './manual-clock.ts'

function noticeKit(): { clock: ManualClock; lines: string[]; notice: WaitNotice } {
  const [clock, lines] = [new ManualClock(), [] as string[]]
  return { clock, lines, notice: new WaitNotice(clock, (line) => lines.push(line)) }
}

it('accumulates silent time across short steps, and reports a step once', () => {
  const { clock, lines, notice } = noticeKit()
  notice.waitFor('a')
  clock.advance(SILENCE_MS_MAX - 1)
  notice.waitFor('b')
  expect(lines).toEqual([])
  clock.advance(1)
  notice.waitFor('b')
  clock.advance(60_000)
  expect(lines).toEqual(['waiting for b'])
})

it('restarts the delay after progress, and after a step was reported', () => {
  const { clock, lines, notice } = noticeKit()
  notice.waitFor('a')
  clock.advance(SILENCE_MS_MAX - 1)
  notice.say('half done')
  clock.advance(SILENCE_MS_MAX - 1)
  expect(lines).toEqual(['half done'])
  clock.advance(1)
  clock.advance(60_000)
  notice.waitFor('b')
  clock.advance(SILENCE_MS_MAX - 1)
  expect(lines).toEqual(['half done', 'waiting for a'])
})

it('reports nothing after it is disposed', () => {
  const { clock, lines, notice } = noticeKit()
  notice.waitFor('a')
  notice[Symbol.dispose]()
  clock.advance(60_000)
  expect(lines).toEqual([])
})
