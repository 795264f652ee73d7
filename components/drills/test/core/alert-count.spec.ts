import { expect, it } from 'vitest'
import { judgeAlerts } from '../../src/core/alert-count.ts'

const STATES: Readonly<Record<string, string>> = { '+': 'begun', '-': 'ended', '?': 'reminder' }

/** Judges messages, each a sign of `STATES` and an id. */
function judge(words: string, failures: number): string | undefined {
  const messages = words.split(' ').map((word) => {
    return { state: STATES[word.charAt(0)]!, id: word.slice(1), title: word.slice(1) }
  })
  return judgeAlerts(messages, failures)
}

it.each([
  ['one alert', '+a#down -a#down ?updates', 1],
  ['other news', '+a#down +address-changed/a -a#down -address-changed/a', 1],
  ['an outage that a second failure causes', '+a#unprotected +a#down -a#down -a#unprotected', 2],
  ['a message that a failed sender has not stored', '+a#down +a#down -a#down', 1],
])('accepts %s', (_, words, failures) => {
  expect(judge(words, failures)).toBeUndefined()
})

it.each([
  ['+unreachable/ann +a#down -a#down -unreachable/ann', 1, 'one alert: unreachable/ann | a#down'],
  ['+a#starting +a#degraded -a#starting -a#degraded', 2, 'one alert: a#starting | a#degraded'],
  ['+a#down -a#down +a#down -a#down', 2, 'one alert: a#down | a#down'],
  ['+a#down +a#down -a#down -a#down', 1, 'messages were repeated'],
  ['+a#down', 1, 'an alert has no all-clear'],
  ['-a#down', 1, 'an all-clear has no alert'],
])('refuses %s', (words, failures, violation) => {
  expect(judge(words, failures)).toContain(violation)
})
