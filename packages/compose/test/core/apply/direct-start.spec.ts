import { expect, test } from 'vitest'
import { wavesOf } from '../../../src/core/apply/direct-start.ts'
import type { ComposeService } from '../../../src/core/model/project-source.ts'

const after = (condition: string, ...names: string[]): ComposeService => ({
  depends_on: Object.fromEntries(names.map((name) => [name, { condition }])),
})

test('a service starts after all that it depends on', () => {
  const services = {
    proxy: after('service_started', 'web', 'db'),
    web: after('service_started', 'db'),
    db: {},
    cache: { scale: 1 },
  }
  expect(wavesOf({ services })).toEqual([['db', 'cache'], ['web'], ['proxy']])
})

test.each([
  ['waits for health', after('service_healthy', 'db')],
  ['waits for an end', after('service_completed_successfully', 'db')],
  ['has two containers', { scale: 2 }],
  ['has no container', { deploy: { replicas: 0 } }],
  ['depends on itself', after('service_started', 'web')],
])('Compose starts a project in which a service %s', (_, web) => {
  expect(wavesOf({ services: { web, db: {} } })).toBeUndefined()
})
