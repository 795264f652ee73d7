import { createSystemClock } from '@mycelium/interface/system'
import { expect, it } from 'vitest'
import { Readiness } from '../../src/component/readiness.ts'

it('a failure of WireGuard ends the readiness, and becomes a fault of one short line', () => {
  const readiness = new Readiness({ clock: createSystemClock(), logger: { log: () => {} } })
  readiness.command = ['wireguard-go']
  readiness.failed(new Error(` unshare:\n  ${'x'.repeat(1_000)}`))
  expect(readiness.command).toBeUndefined()
  expect(readiness.finding?.message).toMatch(/^WireGuard does not run: unshare: x{191}$/)
  expect(readiness.finding?.fix).toContain('install iproute2')
  readiness.failed(Object.assign(new Error('the download failed'), { fix: 'check the proxy' }))
  expect(readiness.finding?.fix).toBe('check the proxy')
})
