import { expect, it } from 'vitest'
import type { ComposeModel } from '../../../../src/core/model/project-source.ts'
import {
  healthCheckLines,
  uncheckedLines,
} from '../../../../src/component/cli/deploy/health-check-costs.ts'

const linesOf = (services: ComposeModel['services'], settings = {}): string[] =>
  healthCheckLines({ services } as ComposeModel, { survive: 'memory', ...settings })

it('counts the runs of a day, and names the most frequent check first', () => {
  const services = {
    web: { healthcheck: { test: ['CMD', 'true'] } },
    db: { healthcheck: { interval: '10s' } },
    worker: { healthcheck: { interval: '1m30s' }, deploy: { replicas: 2 } },
  }
  expect(linesOf(services)).toEqual([
    'db every 10 s, web every 30 s, worker every 90 s: up to 13440 health checks a day',
    expect.stringContaining("add roughly 6.6 GiB a day to the guest's other traffic"),
  ])
  expect(linesOf(services, { backups: 2 })[1]).toContain('13.1 GiB')
  for (const settings of [{ backups: 0 }, { survive: 'disk' }])
    expect(linesOf(services, settings)[1]).toMatch(/^each takes CPU time/)
})

it('says nothing of checks that never run', () => {
  expect(
    linesOf({
      plain: {},
      disabled: { healthcheck: { disable: true } },
      none: { healthcheck: { test: ['NONE'] } },
      absent: { healthcheck: {}, scale: 0 },
    }),
  ).toEqual([])
})

it('names the services with a TCP port and no health check', () => {
  const services = { db: {}, web: { healthcheck: {} }, dns: {}, worker: {} }
  const ports = [
    { service: 'db', port: 5_432, protocol: 'tcp' },
    { service: 'web', port: 80, protocol: 'tcp' },
    { service: 'dns', port: 53, protocol: 'udp' },
  ] as const
  expect(uncheckedLines({ model: { services } as ComposeModel, ports })).toEqual([
    'no health check is given for db, so only open ports are checked',
  ])
})
