import { expect, it } from 'vitest'
import { StandbyWatch } from '../../../src/drill/maintenance/standby-watch.ts'

it('does not count the active host as a standby, and skips a failed sample', async () => {
  const done = Promise.withResolvers<void>()
  const samples = [undefined, { hosts: ['a'], protectedBy: [] }]
  const watch = new StandbyWatch(() => {
    if (samples.length === 0) done.resolve()
    const vm = samples.shift()
    return vm ? Promise.resolve(vm) : Promise.reject(new Error('no answer'))
  })
  await done.promise
  watch.stop()
  const figures = watch.take()
  expect(figures).toMatchObject({ samples: 1, withoutStandby: 1 })
  expect(figures.unprotectedMs).toBeGreaterThan(0)
})
