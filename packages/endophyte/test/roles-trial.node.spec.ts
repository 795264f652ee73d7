/** A standby counts as in sync only once its QEMU has proved that it can load the guest. */
import { expect, test } from 'vitest'
import { MachineStateError } from '../src/errors.ts'
import { makeRoleWorld } from './role-kit.ts'

const REASON = "Unknown savevm section or instance 'rng'"

test('a standby that cannot load the state never enters the record, and says why', async () => {
  const world = await makeRoleWorld()
  const active = await world.active('a', ['b', 'c'])
  const incapable = await world.node('b')
  incapable.onTry = () => {
    throw new MachineStateError({ doing: 'load', reason: REASON })
  }
  await incapable.host.startStandby()
  const reason = await incapable.over()
  expect(reason).toMatchObject({ code: 'ERR_ENDOPHYTE_MACHINE_STATE', reason: REASON })
  expect(incapable.trials).toBe(2)
  await world.standby('c')
  await active.protectedBy('c')
  expect(active.told('in-sync').flatMap(({ members }) => members)).not.toContain('b')
})

test('a slow trial load blocks no checkpoints, and the standby joins afterwards', async () => {
  const world = await makeRoleWorld()
  const active = await world.active('a', ['b'])
  const standby = await world.node('b')
  const found = Promise.withResolvers<void>()
  standby.onTry = () => found.promise
  await standby.host.startStandby()
  await standby.until('a trial', () => standby.trials === 1)
  const applied = standby.told('applied').length
  await standby.until('more epochs', () => standby.told('applied').length > applied + 5)
  expect(active.inSync).toEqual([])
  found.resolve()
  await active.protectedBy('b')
})
