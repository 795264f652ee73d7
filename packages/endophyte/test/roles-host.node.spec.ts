import { describe, expect, it } from 'vitest'
import type { Heirs } from '../src/index.ts'
import { makeRoleWorld } from './role-kit.ts'

const ENDED = { code: 'ERR_ENDOPHYTE_GUEST_ENDED' }

describe('shutDown() on a host', () => {
  it('stops the VM without a takeover, and allows a fresh start', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await active.host.shutDown()
    expect(active.machine.isGone).toBe(true)
    expect(await active.over()).toMatchObject(ENDED)
    const anew = await world.active('d')
    await anew.shows(1)
    expect(await standby.over()).toMatchObject(ENDED)
    expect(standby.told('takeover')).toEqual([])
  })

  it('stops only that host if it is a standby', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await standby.host.shutDown()
    expect(await standby.over()).toBeUndefined()
    await active.shows(5)
    expect(await world.holder()).toBe('a')
  })
})

it('setHeirs() reaches the machine, whether called before or after the start', async () => {
  const world = await makeRoleWorld()
  const { host, machine } = await world.active('a')
  const heirsAt = (port: number): Heirs => {
    return { places: [{ host: '127.0.0.1', port }], seal: (message) => message }
  }
  const late = heirsAt(1)
  host.setHeirs(late)
  expect(machine.heirs).toBe(late)
  const standby = await world.node('b')
  const early = heirsAt(2)
  standby.host.setHeirs(early)
  await standby.host.startStandby()
  expect(standby.machine.heirs).toBe(early)
})
