/** Hosts whose guest outlasts its lease: seizure, return, and life without the lease server. */
import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { decodeVmRecord } from '../src/index.ts'
import { makeRoleWorld, type RoleNode, type RoleWorld, VM } from './role-kit.ts'

/** A lease that outlives every test, so that only a seizure ends it. */
const LONG = { outlastsLease: true, ttlMs: 60_000 }
const SHORT = { outlastsLease: true, ttlMs: 600 }

async function worldWith(config: RoleWorld['config']): Promise<RoleWorld> {
  const world = await makeRoleWorld()
  world.config = config
  return world
}

const count = (node: RoleNode, pattern: RegExp): number =>
  node.status.filter((text) => pattern.test(text)).length

/** Cuts a host off from the lease server, and waits until its lease is late. */
async function cutUntilLate(node: RoleNode, cable: { cut(): void }): Promise<void> {
  const isLate = (): boolean =>
    count(node, /^the lease is not renewed/) > count(node, /^the lease is renewed/)
  cable.cut()
  await node.until('a late lease', isLate)
}

/** Waits until the guest has printed more lines, whether or not they are released. */
async function prints(node: RoleNode): Promise<void> {
  const before = node.told('console').length
  await node.until('console lines', () => node.told('console').length > before + 20)
}

describe('a standby that is told that the active machine is down', () => {
  it('takes over at once, and a deposed host that still lives ends', async () => {
    // With a short lease, the winner could lose it again to the deposed host on a busy machine.
    const world = await worldWith(LONG)
    world.hasDisk = true
    const standby = await world.standby('b')
    world.config = SHORT
    const active = await world.active('a', ['b'])
    await active.protectedBy('b')
    await active.shows(5)
    const takenOver = world.takenOverBy(standby)
    standby.reportPeer(true)
    await takenOver
    expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_LEASE_LOST' })
    expect(decodeVmRecord((await standby.leases.read(VM)).record)).not.toHaveProperty('formerEpoch')
    world.checkOutput()
  })

  it('does not wait for the lease of a dead host', async () => {
    const world = await worldWith(LONG)
    const { active, standby } = await world.pair()
    const takenOver = world.takenOverBy(standby)
    await active.disconnect()
    await standby.until('lost contact', () => count(standby, /^lost contact/) > 0)
    standby.reportPeer(true)
    await takenOver
    world.checkOutput()
  })

  it.each([
    ['is fenced by time', { ttlMs: 60_000 }],
    ['may release output early', { ...LONG, emergencyPause: false, outputCommit: 'best-effort' }],
  ] as const)('cannot depose a host that %s', async (_, config) => {
    const world = await worldWith(LONG)
    const standby = await world.standby('b')
    world.config = config
    const active = await world.active('a', ['b'])
    await active.protectedBy('b')
    standby.reportPeer(true)
    await active.shows(100)
    expect(standby.told('lease')).toEqual([])
    expect(await world.holder()).toBe('a')
  })
})

it('an active host drops a standby whose machine is down, and takes it back', async () => {
  const world = await worldWith(LONG)
  const { active } = await world.pair()
  const changes = active.told('in-sync').length
  const signal = active.watchSignal!
  active.reportPeer(true)
  await active.until('the loss', () => count(active, /^the machine of b does not/) > 0)
  await active.until('protection', () => active.told('in-sync').length >= changes + 2)
  await active.protectedBy('b')
  // A listener would keep the closed channel in memory for as long as the guest runs.
  expect([signal.aborted, getEventListeners(signal, 'abort')]).toEqual([true, []])
  world.checkOutput()
})

it.each([false, true])(
  'a deposed host goes on if the winner dies before its first update (disk: %s)',
  async (hasDisk) => {
    const world = await worldWith(SHORT)
    world.hasDisk = hasDisk
    const { active, standby } = await world.pair()
    const paused = active.machine
    standby.onUpdate = async () => {
      await active.until('its pause', () => count(active, /^the lease is lost/) > 0)
      await standby.crash()
    }
    standby.reportPeer(true)
    await active.until('its return', () => active.told('lease').length === 2)
    world.resumedAt(paused.count)
    await active.shows(5)
    expect(standby.told('output')).toEqual([])
    expect([active.machine.errors, active.ended]).toEqual([0, 'not yet'])
    expect(active.machine.count).toBeGreaterThan(paused.count)
    world.checkOutput()
  },
)

describe('a guest whose lease cannot be renewed', () => {
  it('keeps serving while its standby acknowledges, unless the lease is required', async () => {
    const world = await worldWith(SHORT)
    const cables = [await world.leaseCable('a'), await world.leaseCable('b')]
    const { active } = await world.pair()
    await cutUntilLate(active, { cut: () => cables.forEach((cable) => cable.cut()) })
    await active.shows(50)
    active.host.setLeaseRequired(true)
    await prints(active)
    const shown = world.lastShown
    await prints(active)
    expect(world.lastShown).toBe(shown)
    cables[0]?.mend()
    await active.shows(5)
    world.checkOutput()
  })

  it('keeps its standby through a false alarm', async () => {
    const world = await worldWith(SHORT)
    const cables = [await world.leaseCable('a'), await world.leaseCable('b')]
    const { active } = await world.pair()
    await cutUntilLate(active, { cut: () => cables.forEach((cable) => cable.cut()) })
    active.reportPeer(true)
    await active.shows(50)
    active.reportPeer(false)
    cables[0]?.mend()
    await active.until('a renewal', () => count(active, /^the lease is renewed/) > 0)
    await active.shows(50)
    expect(count(active, /^the machine of b does not/)).toBe(0)
  })

  it('is silent without a standby, and loses no line', async () => {
    const world = await worldWith(SHORT)
    const cable = await world.leaseCable('a')
    const active = await world.active('a')
    await active.shows(5)
    await cutUntilLate(active, cable)
    const shown = world.lastShown
    await prints(active)
    expect(world.lastShown).toBe(shown)
    cable.mend()
    await active.shows(50)
    expect(active.told('lease')).toHaveLength(1)
    world.checkOutput()
  })

  it('goes to a standby that reaches the server, if another blocks its output', async () => {
    const world = await worldWith(SHORT)
    const cable = await world.leaseCable('a')
    const [b, c] = [await world.standby('b'), await world.standby('c')]
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    await cutUntilLate(active, cable)
    const takenOver = world.takenOverBy(b)
    await c.crash()
    await takenOver
    world.checkOutput()
  })
})

it('a deposed host that does not know it gets nothing from a restarted standby', async () => {
  const world = await worldWith(LONG)
  const cable = await world.leaseCable('a')
  const { active, standby } = await world.pair()
  cable.cut()
  const takenOver = world.takenOverBy(standby)
  standby.reportPeer(true)
  await takenOver
  await standby.crash()
  const restarted = await world.standby('b')
  const shown = active.told('output').length
  await active.until('a new channel', () => restarted.watches > 0)
  for (let round = 0; round < 5; round++) await prints(active)
  expect(restarted.told('applied')).toEqual([])
  expect(active.told('output')).toHaveLength(shown)
})
