import { describe, expect, it } from 'vitest'
import { alertOf, vmMetrics } from '../../../src/core/describe/vm-figures.ts'

const well = { role: 'active', backupCount: 1, pace: { state: 'normal', intensity: 0 } } as const

describe('a VM raises an alert', () => {
  it('when it should have a standby, but none is in sync', () => {
    expect(alertOf({ ...well, backupCount: 0 }, 1)).toBe('it has no standby in sync')
    expect(alertOf({ ...well, backupCount: 0 }, 0)).toBeUndefined()
    expect(alertOf({ role: 'active' }, 1)).toBeUndefined()
  })

  it('with a target delay, only when output no longer waits', () => {
    const delay = { delayMs: 200, maxDelayMs: 250, slowdown: 0.9 }
    const alertIn = (state: string) => alertOf({ ...well, delay, pace: { state, intensity: 1 } }, 1)
    expect(alertIn('paused')).toBeUndefined()
    expect(alertIn('best-effort')).toBe('its standbys do not keep up: best-effort')
  })

  it('when its standbys do not keep up', () => {
    const pace = { state: 'degraded', intensity: 0.9 }
    expect(alertOf({ ...well, pace }, 1)).toBe('its standbys do not keep up: degraded')
    expect(alertOf({ ...well, pace, role: 'backup' }, 1)).toBeUndefined()
    expect(alertOf(well, 1)).toBeUndefined()
  })
})

it('metrics cover only VMs that are active here, and omit unknown values', () => {
  const standby = { role: 'backup', pauseMs: 7 } as const
  const metrics = vmMetrics([
    ['db', { ...well, pauseMs: 2, delay: { delayMs: 900, maxDelayMs: 250, slowdown: 0.5 } }],
    ['other', standby],
  ])
  expect(Object.fromEntries(metrics.map(({ name, values }) => [name, values]))).toMatchObject({
    mycelium_vm_pause_seconds: [{ value: 0.002, labels: { vm: 'db' } }],
    mycelium_vm_backups: [{ value: 1, labels: { vm: 'db' } }],
    mycelium_vm_lag_seconds: [],
    mycelium_vm_delay_seconds: [{ value: 0.9 }],
    mycelium_vm_max_delay_seconds: [{ value: 0.25 }],
    mycelium_vm_slowed_ratio: [{ value: 0.5 }],
  })
})
