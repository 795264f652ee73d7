import { expect, it } from 'vitest'
import { type ProjectFacts, troublesOf } from '../../../src/core/status/troubles.ts'

const unanswered = { silent: ['port 80'], unheld: [], late: [] }

it.each<[string, Partial<ProjectFacts>, RegExp]>([
  ['boots', {}, /^wait, .*: mycelium vm console shop$/],
  ['starts a service', { conditions: { web: 'starting' } }, /^wait for its start/],
  ['runs', { conditions: { web: 'running' } }, /mycelium restart shop$/],
  [
    'has a failed deploy',
    { conditions: { web: 'starting' }, hasFailedChange: true },
    /mycelium rollback shop --keep-data$/,
  ],
])('the remedy for the silence of a project that %s', (_, facts, fix) => {
  expect(troublesOf({ name: 'shop', unanswered, ...facts })[0]?.fix).toMatch(fix)
})
