import { expect, it } from 'vitest'
import { describeAlarms, NO_ALARMS, withAlarms } from '../../src/drill/false-alarms.ts'

it('counts a lost standby once, and a takeover without the standby that it costs', () => {
  const polls = [['b'], [], [], ['b']].map((protectedBy) => ({ epoch: '1', protectedBy }))
  polls.push({ epoch: '2', protectedBy: [] }, { epoch: '2', protectedBy: ['a'] })
  const alarms = polls
    .slice(1)
    .reduce((sum, now, at) => withAlarms(sum, polls[at]!, now), NO_ALARMS)
  expect(describeAlarms(alarms)).toBe('false alarms: 1 takeovers, 1 lost standbys, 0 elections')
})
