import { expect, it } from 'vitest'
import { serviceLeadingTo } from '../../src/component/passed-on.ts'

const bridges = [{ exports: [{ name: 'a', target: { type: 'service', service: 'web' } as const }] }]

it.each([
  ['127.0.0.1', 'web=127.0.0.1:80', 'web'],
  ['127.0.0.1', 'web=localhost:80', 'web'],
  ['0.0.0.0', 'web=127.0.0.2:80', 'web'],
  ['127.0.0.1', 'web=127.0.0.2:80', undefined],
  ['127.0.0.1', 'web=127.0.0.1:81', undefined],
  ['0.0.0.0', 'web=nas.example:80', undefined],
  ['127.0.0.1', 'web=unix:/run/web', undefined],
  ['127.0.0.1', 'unexported=127.0.0.1:80', undefined],
])('an import at %s and the service %s', (host, service, found) => {
  expect(serviceLeadingTo({ host, port: 80 }, [service], bridges)).toBe(found)
})
