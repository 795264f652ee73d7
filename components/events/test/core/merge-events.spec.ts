import { expect, it } from 'vitest'
import { describeEvent, mergeEvents } from '../../src/index.ts'
import { eventOf } from '../event-of.ts'

const bob = { node: 'bob' }
const change = { occurrence: crypto.randomUUID() }

it.each([
  ['sorts, and drops copies', [eventOf(2), eventOf(1), eventOf(2)], '1. 2.'],
  ['joins the reports of two nodes', [eventOf(1), eventOf(60_001, bob)], '1.'],
  ['keeps them if they are far apart', [eventOf(1), eventOf(60_002, bob)], '1. 60002.'],
  ['joins a report with its repetition', [eventOf(1, change), eventOf(600_000, change)], '1.'],
  ['keeps subjects apart', [eventOf(1), eventOf(2, { ...bob, subject: 'db' })], '1. 2.'],
  ['keeps a relapse', [eventOf(1), eventOf(2, { type: 'back' }), eventOf(3, bob)], '1. 2. 3.'],
  [
    "gives a takeover the longest wait of its gateways, and the host's words",
    [
      eventOf(1, { occurrence: '7', waitedMs: 400 }),
      eventOf(2, { occurrence: '7' }),
      eventOf(3, { occurrence: '8', waitedMs: 45 }),
      eventOf(4, { occurrence: '7', waitedMs: 610, ...bob }),
    ],
    '2. The silence lasted 0.6 s. 3. The silence lasted 45 ms.',
  ],
  [
    'gives the silence of an address as a lower bound',
    [eventOf(1, { type: 'address.answers', waitedMs: 1_200 })],
    '1. The silence lasted at least 1.2 s.',
  ],
])('%s', (_, events, told) => {
  expect(mergeEvents(events).map(describeEvent).join(' ')).toBe(told)
})
