/** A VM whose output waits while no standby is in sync: `unprotected: 'hold'`. */
import { connect } from 'node:net'
import { describe, expect, it } from 'vitest'
import { makeRoleWorld, type RoleNode, type RoleWorld } from './role-kit.ts'

const WAITS = 'unprotected: output waits until a standby is in sync'

async function makeHoldingWorld({ hasDisk = false } = {}): Promise<RoleWorld> {
  const world = await makeRoleWorld()
  world.config = { unprotected: 'hold' }
  world.hasDisk = hasDisk
  return world
}

/** Waits until the guest has printed more lines, whether or not they are released. */
async function printsMore(node: RoleNode): Promise<void> {
  const { count } = node.machine
  await node.until('lines', () => node.machine.count > count + 20)
}

async function isHeld(world: RoleWorld, active: RoleNode): Promise<void> {
  await active.until('nobody in sync', () => active.inSync.length === 0)
  const { length } = world.shown
  await printsMore(active)
  expect(world.shown.length).toBe(length)
}

/** Crashes the active host. Output continues, because its successor also has a standby. */
async function isSurvivedBy(world: RoleWorld, active: RoleNode, backup: RoleNode): Promise<void> {
  const next = await world.backup('next')
  backup.host.setPeers([next.id])
  await active.crash()
  await world.takenOverBy(backup)
}

describe('a guest whose output is held', () => {
  it('is not heard of before somebody else holds it, and then from its first word on', async () => {
    const world = await makeHoldingWorld()
    const active = await world.active('a')
    await isHeld(world, active)
    expect(active.status).toEqual([])
    const backup = await world.backup('b')
    active.host.setPeers([backup.id])
    await active.shows(20)
    expect(world.shown[0]).toBe('tick 1')
    await isSurvivedBy(world, active, backup)
    world.checkOutput()
  })

  it('is not heard of after its only backup has died, until there is another', async () => {
    const world = await makeHoldingWorld()
    const { active, backup } = await world.pair()
    await backup.crash()
    await isHeld(world, active)
    expect(active.status).toContain(WAITS)
    const next = await world.backup('c')
    active.host.setPeers([next.id])
    await active.protectedBy('c')
    await active.shows(20)
    await isSurvivedBy(world, active, next)
    world.checkOutput()
  })

  it('goes on at the backup that held it last, though the link to it was lost before', async () => {
    const world = await makeHoldingWorld()
    const { active, backup, cable } = await world.cabledPair()
    await cable.cutAfter(1)
    await isHeld(world, active)
    expect(active.host.stats()?.inSync).toEqual([])
    await isSurvivedBy(world, active, backup)
  })

  it.each([
    ['memory', false],
    ['memory and disk', true],
  ])('is held again by the backup that returns, with its %s', async (_, hasDisk) => {
    const world = await makeHoldingWorld({ hasDisk })
    const { active, backup, cable } = await world.cabledPair()
    await cable.cutAfter(1)
    await isHeld(world, active)
    cable.mend()
    await active.protectedBy('b')
    await active.shows(20)
    await isSurvivedBy(world, active, backup)
    world.checkOutput()
  })

  it('moves to its backup, and is heard again when that has one', async () => {
    const world = await makeHoldingWorld()
    const { active, backup } = await world.pair()
    const next = await world.backup('next')
    backup.host.setPeers([next.id])
    await active.host.handOver(backup.id)
    await world.takenOverBy(backup)
    world.checkOutput()
  })

  it('is heard to the end when it shuts down, for nobody takes it over any more', async () => {
    const world = await makeHoldingWorld()
    const active = await world.active('a')
    await printsMore(active)
    active.machine.shutDown()
    expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_GUEST_ENDED' })
    expect(world.shown).toHaveLength(active.machine.count + 1)
    expect(world.shown.at(-1)).toBe('last words')
  })

  it('may be booted from the disk of a host that died before anybody else had it', async () => {
    const world = await makeHoldingWorld({ hasDisk: true })
    const active = await world.active('a')
    await printsMore(active)
    await active.crash()
    await active.host.stop()
    const next = await world.node('a')
    await next.host.startActive({ fromDisk: true })
    await isHeld(world, next)
  })
})

it('a backup that had to refuse takes over when the epoch that it lacked comes', async () => {
  const world = await makeHoldingWorld()
  // No renewal reveals the loss to the active host.
  world.config = { ...world.config, ttlMs: 60_000 }
  const { active, backup: before } = await world.pair()
  await before.host.stop()
  await before.disconnect()
  await isHeld(world, active)
  const blocked = active.block()
  const backup = await world.backup('b')
  await blocked.isReached
  connect(world.server.socketPath).end(active.machine.lastWord).resume()
  await backup.until('its refusal', () => backup.told('refused-takeover').length > 0)
  blocked.end()
  await backup.until('the takeover', () => backup.told('takeover').length > 0)
  expect(backup.machine.errors).toBe(0)
})
