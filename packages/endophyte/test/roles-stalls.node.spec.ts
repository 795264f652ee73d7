/** Hosts whose disk hangs or fails. The time limits are the real ones. */
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { makeRoleWorld, type RoleNode, type RoleWorld } from './role-kit.ts'

async function diskWorld(config: RoleWorld['config'] = {}): Promise<RoleWorld> {
  const world = await makeRoleWorld()
  world.hasDisk = true
  world.config = { outlastsLease: true, ttlMs: 60_000, ...config }
  return world
}

/** Makes the flushes of a host's disk wait. Returns the function that ends that. */
function hang({ machine }: RoleNode): () => void {
  const { promise, resolve } = Promise.withResolvers<void>()
  machine.onFlush = () => promise
  onTestFinished(() => resolve())
  return resolve
}

/** Makes the guest flush often, as a database does. */
function keepFlushing({ machine }: RoleNode): void {
  const timer = setInterval(() => void machine.disk?.volume.flush().catch(() => {}), 50)
  onTestFinished(() => clearInterval(timer))
}

const drops = (node: RoleNode): number =>
  node.told('in-sync').filter(({ members }) => !members.includes('b' as NodeId)).length

describe('a standby', () => {
  it('whose disk hangs is dropped once, and returns after its disk has worked again', async () => {
    const world = await diskWorld()
    const { active, standby } = await world.pair()
    const thaw = hang(standby)
    keepFlushing(active)
    await active.until('the drop', () => active.inSync.length === 0)
    await active.shows(50)
    expect(active.status.at(-1)).toMatch(/^b was dropped as a standby: .* its disk hangs/)
    const phases = active.told('backup').length
    thaw()
    await active.until('the end of its exclusion', () => active.told('excluded').length === 2)
    expect(active.told('backup')).toHaveLength(phases)
    await active.protectedBy('b')
    expect(drops(active)).toBe(1)
    await active.crash()
    standby.reportPeer(true)
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it('whose disk hangs is dropped alone', async () => {
    const world = await diskWorld({ unprotected: 'hold' })
    const [b] = [await world.standby('b'), await world.standby('c')]
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    hang(b)
    keepFlushing(active)
    await active.protectedBy('c')
    await active.shows(50)
    expect(active.told('excluded').map(({ id }) => id)).toEqual(['b'])
  })

  it('stays while only the link keeps a checkpoint from it', async () => {
    const world = await diskWorld()
    const { active, standby } = await world.pair()
    // The guest stops writing, so that the message that is held up is about its memory.
    Object.assign(active.machine, { throttle: () => true, intensity: 1 })
    const epochs = active.told('epoch').length
    await active.until('further checkpoints', () => active.told('epoch').length > epochs + 2)
    const checks = vi.spyOn(standby.machine.disk!, 'testFlush')
    const blocked = active.block()
    // Checks come two seconds apart, so a drop would have come before the third.
    await expect.poll(() => checks.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(2)
    blocked.end()
    active.machine.intensity = 0
    await active.shows(5)
    expect(drops(active)).toBe(0)
  })

  it('whose disk returns errors is dropped once', async () => {
    const world = await diskWorld()
    const { active, standby } = await world.pair()
    standby.machine.onFlush = () => Promise.reject(Object.assign(new Error('EIO'), { errno: -5 }))
    keepFlushing(active)
    expect(String(await standby.over())).toMatch(/cannot be kept here: i\/o error/)
    await active.until('the drop', () => active.inSync.length === 0)
    await active.shows(50)
    expect(drops(active)).toBe(1)
  })

  it.each([
    ['answers', 1],
    ['is down', 0],
  ])('whose channel times out is excluded only if its kernel answers: it %s', async (_, count) => {
    // The lease is late meanwhile, so that only the channel's own grace period ends it.
    const world = await diskWorld({ ttlMs: 600 })
    world.graceMs = 6_000
    const leases = [await world.leaseCable('a'), await world.leaseCable('b')]
    const { active, cable } = await world.cabledPair()
    for (const one of leases) one.cut()
    await active.until('a late lease', () => active.status.at(-1)?.includes('is not renewed'))
    cable.cut()
    active.reportPeer(count === 0)
    await active.until('the loss', () => active.told('backup').at(-1)?.phase === 'lost')
    expect(active.told('excluded')).toHaveLength(count)
  })

  it('that is being filled stays connected while the lease is late', async () => {
    const world = await diskWorld({ ttlMs: 600 })
    const cable = await world.leaseCable('a')
    await world.standby('b')
    const active = await world.node('a', ['b'])
    const filling = Promise.withResolvers<void>()
    onTestFinished(() => filling.resolve())
    active.onEvent = (name) => {
      if (name === 'backup') active.onSend = () => filling.promise
    }
    await active.host.startActive()
    await active.until('the copy of its memory', () => active.told('backup').at(0))
    cable.cut()
    await active.until('a late lease', () => active.status.at(-1)?.includes('is not renewed'))
    cable.mend()
    await active.until('a renewal', () => active.status.at(-1)?.includes('is renewed again'))
    expect(active.told('backup').map(({ phase }) => phase)).not.toContain('lost')
    filling.resolve()
    await active.protectedBy('b')
  })
})

describe('a standby that joins with a slow disk', () => {
  /** Adds the standby `c`. Resolves when the flush that ends its first copy waits. */
  async function joinSlowly(world: RoleWorld, active: RoleNode, peers: readonly string[]) {
    const { machine } = await world.standby('c')
    const [reached, flushed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    onTestFinished(() => flushed.resolve())
    machine.onFlush = () => {
      if (active.told('backup').at(-1)?.phase !== 'joining') return undefined
      reached.resolve()
      return flushed.promise
    }
    active.host.setPeers(peers as readonly NodeId[])
    await reached.promise
    return flushed.resolve
  }

  it('holds no output of an unprotected guest until its first copy is durable', async () => {
    const world = await diskWorld()
    const active = await world.active('a')
    const endFlush = await joinSlowly(world, active, ['c'])
    await active.shows(50)
    expect(active.told('backup').at(-1)?.phase).toBe('joining')
    endFlush()
    await active.protectedBy('c')
  })

  it('holds the output of a protected guest until then', async () => {
    const world = await diskWorld()
    const { active } = await world.pair()
    const endFlush = await joinSlowly(world, active, ['b', 'c'])
    const { count } = active.machine
    await expect.poll(() => active.machine.count, { timeout: 30_000 }).toBeGreaterThan(count + 5)
    expect(world.lastShown).toBeLessThanOrEqual(count)
    endFlush()
    await active.protectedBy('b', 'c')
    await active.shows(50)
    world.checkOutput()
  })
})

describe('an active host whose disk hangs', () => {
  it('hands over, although its QEMU cannot exit', async () => {
    const world = await diskWorld()
    const { active, standby } = await world.pair()
    const { machine } = active
    const { promise: exited, resolve: exit } = Promise.withResolvers<void>()
    onTestFinished(() => exit())
    machine.stop = () => {
      machine.die('SIGKILL')
      return exited
    }
    hang(active)
    keepFlushing(active)
    await world.takenOverBy(standby)
    expect(String(await active.over())).toMatch(/the disk of the guest hangs here/)
    world.checkOutput()
  })

  it("stays if the standby's disk hangs too, and keeps that standby", async () => {
    const world = await diskWorld()
    const { active, standby } = await world.pair()
    const thaws = [hang(active), hang(standby)]
    keepFlushing(active)
    await active.until('the finding', () => active.told('disk-hung').at(0))
    for (const thaw of thaws) thaw()
    await active.until('its recovery', () => active.told('disk-hung').at(1))
    await active.shows(50)
    expect([active.ended, drops(active)]).toEqual(['not yet', 0])
    world.checkOutput()
  })
})
