/** Tests the active and standby roles with real leases and channels, and no QEMU. */
import { describe, expect, it, vi } from 'vitest'
import { GuestEndedError, NotInSyncError, VmLeaseLostError } from '../src/errors.ts'
import type { EndophyteEvents } from '../src/index.ts'
import { makeRoleWorld, type RoleNode, VM } from './role-kit.ts'

const lines = (node: RoleNode, name: 'console' | 'output'): readonly string[] =>
  node.told(name).flatMap((one) => one.lines)

describe('a takeover', () => {
  it('goes to a standby that has all released output, and then to the next one', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    const next = await world.standby('c')
    await active.crash()
    await world.takenOverBy(standby)
    expect(standby.told('lease').at(-1)?.epoch).toBe(2n)
    standby.host.setPeers([next.id])
    await standby.protectedBy('c')
    await standby.shows(5)
    await standby.crash()
    await world.takenOverBy(next)
    expect(next.told('lease').at(-1)?.epoch).toBe(3n)
    world.checkOutput()
  })

  it('happens when the active host stops cleanly and releases its lease', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await active.host.stop()
    await world.takenOverBy(standby)
    expect(await active.over()).toBeUndefined()
    world.checkOutput()
  })

  it('happens when QEMU crashes and its host keeps running', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    active.machine.die('SIGSEGV')
    await world.takenOverBy(standby)
    expect(await active.over()).toMatchObject({
      code: 'ERR_ENDOPHYTE_GUEST_ENDED',
      message: 'QEMU ended: SIGSEGV',
    })
    world.checkOutput()
  })
})

describe('no takeover', () => {
  it('by a disconnected standby that the record no longer lists', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await standby.channels.stop()
    await active.until('nobody in sync', () => active.inSync.length === 0)
    const refusal = await standby.until('its refusal', () => standby.told('refused-takeover').at(0))
    expect(refusal).toEqual({
      code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
      text: `b is not in the in-sync set of ${VM}: it does not take over`,
    })
    await active.shows(5)
    await active.crash()
    // No other host may start the guest either, not even by booting it.
    const another = await world.node('d')
    await expect(another.host.startActive()).rejects.toThrow(NotInSyncError)
    expect(standby.told('takeover')).toEqual([])
    expect(standby.machine.count).toBe(0)
  })

  it('by a process that the record lists but that has no checkpoint', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    active.failingUpdates = 'not done'
    // Block checkpoints, so that a joining standby is filled but never gets in sync.
    const stuck = Promise.withResolvers<void>()
    active.machine.onSave = () => stuck.promise
    await standby.crash()
    await active.until('its loss', () => active.told('backup').at(-1)?.phase === 'lost')
    const again = await world.standby('b')
    await active.until('its return', () => active.told('backup').at(-1)?.phase === 'filling')
    await active.crash()
    const refusal = await again.until('its refusal', () => again.told('refused-takeover').at(0))
    expect(refusal.text).toBe(`b has no complete checkpoint of ${VM}: it does not take over`)
    expect(again.told('takeover')).toEqual([])
    stuck.resolve()
  })

  it('of a guest that shut down: all output is released, and it can start again', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    active.machine.shutDown()
    const ending = { code: 'ERR_ENDOPHYTE_GUEST_ENDED', message: 'the guest has shut down' }
    expect(await active.over()).toMatchObject(ending)
    expect(await standby.over()).toMatchObject(ending)
    expect(standby.told('takeover')).toEqual([])
    expect(world.shown.at(-1)).toBe('last words')
    expect(lines(active, 'output')).toEqual(lines(active, 'console'))
    const anew = await world.active('d')
    await anew.shows(1)
  })

  it('by a standby whose active host is still running', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await active.channels.stop()
    await standby.until('lost contact', () => standby.status.some((text) => /^lost/.test(text)))
    await active.shows(5)
    expect(standby.told('takeover')).toEqual([])
    expect(await world.holder()).toBe('a')
  })
})

describe('an active host', () => {
  it('releases output in order once its standby has it, or at once without one', async () => {
    const world = await makeRoleWorld()
    const active = await world.active('a')
    await active.shows(3)
    // Output is released at once.
    expect(lines(active, 'output')).toEqual(lines(active, 'console'))
    await world.standby('b')
    active.host.setPeers(['b' as RoleNode['id']])
    await active.protectedBy('b')
    const stuck = Promise.withResolvers<void>()
    const from = lines(active, 'console').length
    await active.until('printing', () => lines(active, 'console').length > from)
    // The guest is running, since it has just printed. Block the next checkpoint.
    active.machine.onSave = () => stuck.promise
    active.machine.print('waits')
    await active.until('more', () => active.told('console').length > from + 1)
    expect(world.shown).not.toContain('waits')
    stuck.resolve()
    await active.until('its release', () => world.shown.includes('waits'))
    expect(lines(active, 'console').slice(0, world.shown.length)).toEqual(world.shown)
    world.checkOutput()
  })

  it('takes no checkpoints while the guest is paused externally, and says so once', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    active.machine.pauseByOther()
    const pausedAt = world.clock.now()
    const { length } = active.told('epoch')
    active.host.setPeers(['b' as RoleNode['id']])
    await world.standby('c') // This only lets time pass.
    const resumedAt = world.clock.now()
    expect(active.status).toEqual([
      'the guest was paused externally: no checkpoints until it resumes',
    ])
    active.machine.resumeByOther()
    await active.until('more epochs', () => active.told('epoch').length > length + 2)
    expect(active.status.slice(1)).toEqual(['the guest was resumed'])
    const times = active.told('epoch').map(({ startedAt }) => startedAt)
    expect(times.filter((at) => at >= pausedAt && at < resumedAt)).toEqual([])
    await active.crash()
    await world.takenOverBy(standby)
  })

  it('tolerates an external pause while the stream header is saved', async () => {
    const world = await makeRoleWorld()
    const standby = await world.standby('b')
    const active = await world.active('a')
    active.machine.onSaveHead = () => active.machine.pauseByOther()
    active.host.setPeers([standby.id])
    await active.until('the line', () => active.status.length > 0)
    active.machine.onSaveHead = () => {}
    active.machine.resumeByOther()
    await active.protectedBy('b')
    expect(active.ended).toBe('not yet')
  })

  it('discards a checkpoint during which the guest was resumed externally', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    active.machine.onSave = () => {
      active.machine.onSave = () => undefined
      active.machine.resumeByOther()
      return undefined
    }
    await active.until('the line', () =>
      active.status.includes(
        'the guest was resumed externally during a checkpoint, which is discarded',
      ),
    )
    await active.shows(5)
    await active.crash()
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it('accepts peers that are set while it starts', async () => {
    const world = await makeRoleWorld()
    const standby = await world.standby('b')
    const active = await world.node('a')
    active.onEvent = (name) => {
      // The machine is up, and no channel can be attached yet.
      if (name === 'machine') setImmediate(() => active.host.setPeers([standby.id]))
      if (name === 'tracker') active.onEvent = () => {}
    }
    await active.host.startActive()
    await active.protectedBy('b')
  })

  it('reports a guest reboot, and continues', async () => {
    const world = await makeRoleWorld()
    const { active } = await world.pair()
    active.machine.reset()
    expect(active.status).toEqual(['the guest restarted'])
    await active.shows(5)
  })

  it('stops when it loses its lease, and a standby takes over', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await active.leases.stop() // The lease is no longer renewed.
    expect(await active.over()).toBeInstanceOf(VmLeaseLostError)
    expect(active.machine.isGone).toBe(true)
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it.each(['not done', 'done'] as const)(
    'holds output while updates of the record fail (%s), and protects afterwards',
    async (failing) => {
      const world = await makeRoleWorld()
      const standby = await world.standby('b')
      const active = await world.active('a')
      await active.shows(3)
      active.failingUpdates = failing
      active.host.setPeers([standby.id])
      await active.until('two failures', () => active.failedUpdates >= 2)
      // The standby has every checkpoint, so output flows although the record is uncertain.
      await active.shows(5)
      // Now the record may name the standby, but it receives no more checkpoints.
      await standby.channels.stop()
      await active.until('its loss', () => active.told('backup').at(-1)?.phase === 'lost')
      const { length } = world.shown
      const failures = active.failedUpdates
      await active.until('more failures', () => active.failedUpdates >= failures + 2)
      expect(world.shown.slice(length)).toEqual([])
      active.failingUpdates = 'none'
      await active.shows(5)
      const next = await world.standby('c')
      active.host.setPeers([next.id])
      await active.protectedBy('c')
      await active.shows(5)
      await active.crash()
      await world.takenOverBy(next)
      world.checkOutput()
    },
  )

  it('drops a standby that is no longer a peer', async () => {
    const world = await makeRoleWorld()
    const { active } = await world.pair()
    active.host.setPeers([])
    await active.until('nobody in sync', () => active.inSync.length === 0)
    expect(active.told('backup').at(-1)?.phase).toBe('lost')
    await active.shows(5)
  })

  it('reports replication statistics', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await active.until('epochs', () => (active.host.stats()?.epochs ?? 0) >= 3)
    expect(active.host.stats()).toMatchObject({
      backlogPages: 0,
      inSync: [standby.id],
      lastAcknowledged: expect.stringMatching(/^1\.\d+$/) as unknown,
    })
    const stats = active.host.stats()
    for (const value of [stats?.epochMs, stats?.pauseMs, stats?.lagMs, stats?.sentBytes]) {
      expect(value).toBeGreaterThan(0)
    }
    const { zero = 0, words = 0, raw = 0, lz4 = 0 } = stats?.encodedBytes ?? {}
    const encodedBytes = zero + words + raw + lz4
    expect(encodedBytes).toBeGreaterThan(4096)
    expect(encodedBytes).toBeLessThan(stats?.sentBytes ?? 0)
    expect(standby.host.stats()).toBeUndefined()
  })

  it('keeps running when its standby fails, and is protected by another', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await standby.crash()
    await active.until('nobody in sync', () => active.inSync.length === 0)
    await active.shows(5)
    const next = await world.standby('c')
    active.host.setPeers([next.id])
    await active.protectedBy('c')
    await active.shows(5)
    await active.crash()
    await world.takenOverBy(next)
    world.checkOutput()
  })

  it('is protected again by a new process with the id of its failed standby', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    await standby.crash()
    await active.until('nobody in sync', () => active.inSync.length === 0)
    const again = await world.standby('b')
    await active.protectedBy('b')
    await active.shows(5)
    await active.crash()
    await world.takenOverBy(again)
    world.checkOutput()
  })
})

describe('stop', () => {
  /** Asserts that the node's machine is gone and its memory is closed. */
  const isGone = (node: RoleNode): void => {
    if (!node.hasMachine) return
    expect(node.machine.isGone).toBe(true)
    expect(node.machine.isRegionClosed).toBe(true)
  }

  const stages: readonly (keyof EndophyteEvents)[] = [
    'lease',
    'machine',
    'tracker',
    'console',
    'backup',
    'in-sync',
    'epoch',
    'output',
  ]

  it.each(stages)('of an active host at its first %s event', async (stage) => {
    const world = await makeRoleWorld()
    const standby = await world.standby('b')
    const active = await world.node('a', ['b'])
    const stopped = Promise.withResolvers<void>()
    active.onEvent = (name) => {
      if (name === stage) stopped.resolve(active.host.stop())
    }
    const started = active.host.startActive()
    await Promise.allSettled([started, stopped.promise])
    await stopped.promise
    await expect(active.host.ended).resolves.toBeUndefined()
    isGone(active)
    // The lease was released, or belongs to the standby by now.
    expect(await world.holder()).not.toBe('a')
    await standby.host.stop()
    isGone(standby)
    // A lease that was granted during the stop is released long before it would expire.
    await vi.waitFor(async () => expect(await world.holder()).toBeUndefined())
  })

  it('of an active host before and right after startActive()', async () => {
    const world = await makeRoleWorld()
    const before = await world.node('a')
    await before.host.stop()
    await expect(before.host.startActive()).rejects.toThrow(GuestEndedError)
    const after = await world.node('b')
    const started = after.host.startActive()
    await Promise.all([after.host.stop(), expect(started).rejects.toThrow('the host was stopped')])
    isGone(after)
    expect(await world.holder()).toBeUndefined()
  })

  it.each(['machine', 'applied', 'status', 'lease', 'takeover', 'tracker'] as const)(
    'of a standby at its first %s event',
    async (stage) => {
      const world = await makeRoleWorld()
      const standby = await world.node('b')
      const stopped = Promise.withResolvers<void>()
      standby.onEvent = (name) => {
        if (name === stage) stopped.resolve(standby.host.stop())
      }
      const started = standby.host.startStandby()
      await Promise.allSettled([started])
      const active = await world.active('a', ['b'])
      if (stage !== 'machine' && stage !== 'applied') {
        await active.protectedBy('b')
        await active.crash()
      }
      await stopped.promise
      await expect(standby.host.ended).resolves.toBeUndefined()
      isGone(standby)
      expect(await world.holder()).not.toBe('b')
    },
  )

  it('is idempotent, also on a host that has already ended', async () => {
    const world = await makeRoleWorld()
    const active = await world.active('a')
    active.machine.die('SIGKILL')
    const reason = await active.over()
    expect(reason).toBeInstanceOf(GuestEndedError)
    await Promise.all([active.host.stop(), active.host.stop()])
    await active.host.stop()
    expect(await active.host.ended).toBe(reason)
    isGone(active)
  })
})

describe('a host', () => {
  it('can be started only once', async () => {
    const world = await makeRoleWorld()
    const active = await world.active('a')
    await expect(active.host.startActive()).rejects.toThrow('a host is started once')
    await expect(active.host.startStandby()).rejects.toThrow(TypeError)
  })

  it('refuses a fresh boot of a VM that is running elsewhere or has failed', async () => {
    const world = await makeRoleWorld()
    const active = await world.active('a')
    const other = await world.node('b')
    await expect(other.host.startActive()).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
      message:
        `${VM} is running or has failed under lease epoch 1: a fresh boot would ` +
        'discard its memory',
    })
    expect(other.hasMachine).toBe(false)
    await active.shows(1)
  })
})
