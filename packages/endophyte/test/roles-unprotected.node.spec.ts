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
async function isSurvivedBy(world: RoleWorld, active: RoleNode, standby: RoleNode): Promise<void> {
  const next = await world.standby('next')
  standby.host.setPeers([next.id])
  await active.crash()
  await world.takenOverBy(standby)
}

describe('a guest whose output is held', () => {
  it('releases no output until a standby is in sync, and then all of it', async () => {
    const world = await makeHoldingWorld()
    const active = await world.active('a')
    await isHeld(world, active)
    expect(active.status).toEqual([])
    const standby = await world.standby('b')
    active.host.setPeers([standby.id])
    await active.shows(20)
    expect(world.shown[0]).toBe('tick 1')
    await isSurvivedBy(world, active, standby)
    world.checkOutput()
  })

  it('releases no output after its only standby fails, until there is another', async () => {
    const world = await makeHoldingWorld()
    const { active, standby } = await world.pair()
    await standby.crash()
    await isHeld(world, active)
    expect(active.status).toContain(WAITS)
    const next = await world.standby('c')
    active.host.setPeers([next.id])
    await active.protectedBy('c')
    await active.shows(20)
    await isSurvivedBy(world, active, next)
    world.checkOutput()
  })

  it('resumes on its last in-sync standby, though their link was lost earlier', async () => {
    const world = await makeHoldingWorld()
    const { active, standby, cable } = await world.cabledPair()
    await cable.cutAfter(1)
    await isHeld(world, active)
    expect(active.host.stats()?.inSync).toEqual([])
    await isSurvivedBy(world, active, standby)
  })

  it.each([
    ['memory', false],
    ['memory and disk', true],
  ])('is protected again by a returning standby, with its %s', async (_, hasDisk) => {
    const world = await makeHoldingWorld({ hasDisk })
    const { active, standby, cable } = await world.cabledPair()
    await cable.cutAfter(1)
    await isHeld(world, active)
    cable.mend()
    await active.protectedBy('b')
    await active.shows(20)
    await isSurvivedBy(world, active, standby)
    world.checkOutput()
  })

  it('migrates to its standby, and releases output once that has a standby', async () => {
    const world = await makeHoldingWorld()
    const { active, standby } = await world.pair()
    const next = await world.standby('next')
    standby.host.setPeers([next.id])
    await active.host.handOver(standby.id)
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it('releases all output when it shuts down, as no takeover can follow', async () => {
    const world = await makeHoldingWorld()
    const active = await world.active('a')
    await printsMore(active)
    active.machine.shutDown()
    expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_GUEST_ENDED' })
    expect(world.shown).toHaveLength(active.machine.count + 1)
    expect(world.shown.at(-1)).toBe('last words')
  })

  it('can boot from the disk of a host that failed before any standby synced', async () => {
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

it('a standby that refused a takeover takes over once the missing checkpoint arrives', async () => {
  const world = await makeHoldingWorld()
  // No renewal reveals the loss to the active host.
  world.config = { ...world.config, ttlMs: 60_000 }
  const { active, standby: before } = await world.pair()
  await before.host.stop()
  await before.disconnect()
  await isHeld(world, active)
  const blocked = active.block()
  const standby = await world.standby('b')
  await blocked.isReached
  connect(world.server.socketPath).end(active.machine.lastWord).resume()
  await standby.until('its refusal', () => standby.told('refused-takeover').length > 0)
  blocked.end()
  await standby.until('the takeover', () => standby.told('takeover').length > 0)
  expect(standby.machine.errors).toBe(0)
})
