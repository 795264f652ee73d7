/** Planned migrations, and the ways in which they can fail. */
import { PAGE_BYTES } from '@mycelium/ram'
import { describe, expect, it, vi } from 'vitest'
import type { VmConfig } from '../src/host-types.ts'
import { PAGES } from './memory-machine.ts'
import { type Blockade, makeRoleWorld, type RoleNode } from './role-kit.ts'

const b = 'b' as RoleNode['id']
const c = 'c' as RoleNode['id']
const NOT_IN_SYNC = { code: 'ERR_ENDOPHYTE_NOT_IN_SYNC' }
const NOT_MOVED = { code: 'ERR_ENDOPHYTE_NOT_MOVED' }

describe('a running guest', () => {
  it('resumes on the migration target exactly where it was paused', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await active.host.handOver(b)
    expect(await active.over()).toMatchObject({ message: 'the guest was moved to b' })
    const moved = { from: 'a', blackoutMs: expect.any(Number) as unknown }
    expect(standby.told('moved')).toEqual([moved])
    // The guest repeats none of the work that it did on the first host.
    expect(standby.machine.count).toBeGreaterThanOrEqual(active.machine.count)
    await standby.shows(5)
    expect(standby.machine.errors).toBe(0)
    expect(await world.holder()).toBe('b')
    world.checkOutput()
  })

  it('migrates to the named standby, though another is in sync too', async () => {
    const world = await makeRoleWorld()
    await Promise.all([world.standby('c'), world.standby('b')])
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    await active.host.handOver(b)
    await world.nodes.find(({ id }) => id === b)?.shows(5)
    expect(await world.holder()).toBe('b')
  })
})

describe('the target loads the guest before it has the lease', () => {
  /** Starts a move, and resolves when the target has loaded but has not yet asked for the lease. */
  async function moveUntilLoaded(config: Partial<VmConfig> = { ttlMs: 60_000 }) {
    const world = await makeRoleWorld()
    world.config = config
    world.hasDisk = true
    const { active, standby: target } = await world.pair()
    const [loaded, asks] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const load = target.machine.load.bind(target.machine)
    target.machine.load = (...args) => load(...args).then(loaded.resolve)
    target.machine.addEventListener('exited', () => asks.resolve())
    target.onAcquire = () => asks.promise
    // The target reads the lease, because its watch may not have shown the departure yet.
    world.isFollowed = false
    const moving = active.host.handOver(b)
    moving.catch(() => {})
    await loaded.promise
    return { world, active, target, moving, ask: asks.resolve }
  }

  it('and runs it only once it has', async () => {
    const { world, target, moving, ask } = await moveUntilLoaded()
    await vi.waitFor(async () => expect(await world.holder()).toBe('b'))
    expect(target.machine).toMatchObject({ isRunning: false, isBound: false })
    ask()
    await moving
    await target.shows(5)
    expect(target.machine.errors).toBe(0)
    world.checkOutput()
  })

  it('and passes the lease back if its QEMU has ended meanwhile', async () => {
    const { world, active, target, moving } = await moveUntilLoaded()
    target.machine.die('SIGKILL')
    await expect(moving).rejects.toMatchObject(NOT_MOVED)
    expect(target.told('lease')).toHaveLength(1)
    await active.shows(5)
    world.checkOutput()
  })

  it('and is no standby any more if the guest returns to the source', async () => {
    const { world, active, target, moving } = await moveUntilLoaded({}) // the lease expires
    await expect(moving).rejects.toMatchObject(NOT_MOVED)
    expect(await target.over()).toMatchObject(NOT_IN_SYNC)
    expect(target.told('takeover')).toEqual([])
    await active.shows(5)
    world.checkOutput()
  })
})

describe('the target loads the final checkpoint while the source is still connected', () => {
  /** Starts a move whose departure is recorded, though the source is not told so. */
  async function moveUntilLoaded() {
    const world = await makeRoleWorld()
    world.hasDisk = true
    const { active, standby: target } = await world.pair()
    const loaded = Promise.withResolvers<void>()
    const load = target.machine.load.bind(target.machine)
    target.machine.load = (...args) => load(...args).then(loaded.resolve)
    const told = Promise.withResolvers<void>()
    active.onUpdated = () => told.promise
    const moving = active.host.handOver(b)
    moving.catch(() => {})
    await loaded.promise
    expect(target.machine).toMatchObject({ isRunning: false, isBound: false })
    return { world, active, target, moving, tell: told.resolve }
  }

  it('and takes over from there if the source fails', async () => {
    const { world, active, target, tell } = await moveUntilLoaded()
    await active.crash()
    tell()
    await target.shows(5)
    expect(target.machine.errors).toBe(0)
    world.checkOutput()
  })

  it('and is no standby any more if the guest stays', async () => {
    const { world, active, target, moving, tell } = await moveUntilLoaded()
    await expect(moving).rejects.toMatchObject(NOT_MOVED)
    tell()
    expect(await target.over()).toMatchObject(NOT_IN_SYNC)
    expect(target.told('takeover')).toEqual([])
    await active.shows(5)
    world.checkOutput()
  })
})

describe('a guest keeps running when its migration fails', () => {
  it('because the target is not an in-sync standby', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await expect(active.host.handOver(c)).rejects.toMatchObject(NOT_IN_SYNC)
    await standby.crash()
    await expect(active.host.handOver(b)).rejects.toMatchObject(NOT_IN_SYNC)
    await active.shows(5)
  })

  it('because it writes too fast (throttling is lifted), or the target fails', async () => {
    const world = await makeRoleWorld()
    world.config = { intervalMs: 200, bufferBytes: PAGES * PAGE_BYTES, emergencyPause: false }
    const { active, standby } = await world.pair()
    active.machine.isSilent = true
    // Even at full throttling, each checkpoint then fills more than a twentieth of the buffer.
    active.machine.ticksOnResume = 2 * PAGES
    // The first checkpoint from now on may still be small. It has arrived when the next is taken.
    let checkpoints = 0
    active.machine.onSave = () => void checkpoints++
    await active.until('a large checkpoint', () => checkpoints > 1)
    await active.until('a near standby', () => active.host.stats()?.pacing.profile === 'low')
    await expect(active.host.handOver(b)).rejects.toMatchObject({
      ...NOT_MOVED,
      message: 'the guest writes faster than b can receive: it stays',
    })
    await active.until('full speed', () => active.machine.intensity === 0)
    const moving = active.host.handOver(b)
    await active.until('less speed', () => active.machine.intensity > 0)
    await Promise.all([expect(moving).rejects.toMatchObject(NOT_IN_SYNC), standby.crash()])
    active.machine.ticksOnResume = 0
    active.machine.isSilent = false
    await active.shows(5)
    expect(standby.told('takeover')).toEqual([])
  })

  it('because the target fails while the guest is paused', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    const blocked = Promise.withResolvers<Blockade>()
    active.onSend = (peer) => {
      if (active.machine.isRunning) return undefined
      blocked.resolve(active.block())
      return active.onSend(peer)
    }
    const refused = expect(active.host.handOver(b)).rejects.toMatchObject(NOT_IN_SYNC)
    const { end } = await blocked.promise
    const { count } = active.machine
    await standby.crash()
    expect(active.machine.count).toBe(count)
    end()
    await refused
    await active.shows(5)
    world.checkOutput()
  })

  it('because the target fails or cannot resume it after the handover', async () => {
    const world = await makeRoleWorld()
    world.hasDisk = true
    const { active, standby: target } = await world.pair()
    const fail = (): Promise<void> => Promise.reject(new Error('it fails'))
    const failures: readonly ((target: RoleNode) => void)[] = [
      ({ machine }) => (machine.load = fail),
      ({ machine }) => (machine.cont = fail),
      (node) => (node.onEvent = (name) => name === 'lease' && void node.crash()),
    ]
    for (const [index, prepare] of failures.entries()) {
      const node = index === 0 ? target : await world.standby(`b${index}`)
      active.host.setPeers([node.id])
      await active.protectedBy(node.id)
      prepare(node)
      await expect(active.host.handOver(node.id)).rejects.toMatchObject(NOT_MOVED)
      await active.shows(5)
    }
    expect(active.machine.errors).toBe(0)
    expect(active.ended).toBe('not yet')
    world.checkOutput()
  })
})

describe('a shutdown', () => {
  it('during a handover keeps the guest from returning to the source', async () => {
    const world = await makeRoleWorld()
    const { active, standby: target } = await world.pair()
    target.machine.load = () => Promise.reject(new Error('it fails'))
    let shutDown: Promise<void> | undefined
    const stop = active.machine.stop.bind(active.machine)
    active.machine.stop = () => {
      shutDown ??= active.host.shutDown()
      return stop()
    }
    await Promise.allSettled([active.host.handOver(b)])
    await shutDown
    expect(active.told('lease')).toHaveLength(1)
    await active.over()
  })
})
