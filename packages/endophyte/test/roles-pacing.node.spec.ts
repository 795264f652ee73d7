/** How the active host paces its guest, by waiting output and by its standby's speed. */
import { PAGE_BYTES } from '@mycelium/ram'
import { describe, expect, it } from 'vitest'
import type { VmConfig } from '../src/index.ts'
import { type Blockade, makeRoleWorld, type RoleNode, type RoleWorld } from './role-kit.ts'

/** The buffer holds half of the guest's pages, so it fills quickly under any profile. */
const SMALL = { bufferBytes: 32 * PAGE_BYTES, throttle: { threshold: 0, max: 0.5 } } as const
const BEHIND = 'the standbys do not keep up with the guest: '

async function pairWith(
  config: Partial<VmConfig>,
): Promise<{ readonly world: RoleWorld; readonly active: RoleNode; readonly standby: RoleNode }> {
  const world = await makeRoleWorld()
  world.config = config
  return { world, ...(await world.pair()) }
}

async function becomes(active: RoleNode, state: string): Promise<void> {
  await active.until(state, () => active.told('pacing').at(-1)?.state === state)
}

/** Returns the milliseconds between consecutive checkpoints, starting at index `from`. */
function intervals(active: RoleNode, from: number): readonly number[] {
  const times = active.told('epoch').map(({ startedAt }) => startedAt)
  return times.slice(from + 1).map((at, index) => at - (times[from + index] ?? at))
}

it('a checkpoint is taken as soon as output is pending, otherwise at the interval', async () => {
  const intervalMs = 400
  const { active } = await pairWith({ intervalMs })
  active.machine.isSilent = true
  // Skip the next checkpoint, which may still contain output.
  const from = active.told('epoch').length + 1
  await active.until('regular epochs', () => intervals(active, from).length >= 2)
  expect(Math.min(...intervals(active, from))).toBeGreaterThanOrEqual(intervalMs)
  const { length } = active.told('epoch')
  active.onEvent = (name) => {
    // Print during the wait for the next checkpoint.
    if (name === 'epoch') setTimeout(() => active.machine.print('a word'), intervalMs / 8)
  }
  const isEarly = (ms: number): boolean => ms < intervalMs / 2
  await active.until('an early epoch', () => intervals(active, length).some(isEarly))
})

it('checkpoints are rare for a quiet guest, and frequent again when it has output', async () => {
  const world = await makeRoleWorld()
  world.hasInterval = false
  const { active, standby } = await world.pair()
  active.machine.isSilent = true
  const areLast = (fits: (ms: number) => boolean): boolean =>
    intervals(active, 0).slice(-2).filter(fits).length === 2
  await active.until('seldom epochs', () => areLast((ms) => ms > 400))
  active.machine.isSilent = false
  await active.until('frequent epochs', () => areLast((ms) => ms < 400))
  active.machine.die('SIGKILL')
  await world.takenOverBy(standby)
  expect(standby.machine.errors).toBe(0)
})

describe('a guest that writes faster than its standby receives', () => {
  it('is throttled, pauses on a full buffer, and resumes when there is room', async () => {
    const { world, active, standby } = await pairWith({ ...SMALL, emergencyPause: true })
    const blocked = active.block()
    await becomes(active, 'paused')
    expect(active.machine.intensity).toBe(0.5)
    expect(active.host.stats()?.pacing).toMatchObject({ state: 'paused', intensity: 0.5 })
    const { count } = active.machine
    await world.standby('c') // This only lets time pass.
    expect(active.machine.count).toBe(count)
    blocked.end()
    await becomes(active, 'normal')
    const keepsUp = 'the standbys keep up with the guest again'
    await active.until('the last line', () => active.status.includes(keepsUp))
    await active.until('full speed', () => active.machine.intensity === 0)
    expect(active.status).toContain(`${BEHIND}it is paused until they do`)
    await active.shows(5)
    active.machine.die('SIGKILL')
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it('runs degraded without emergency pause: output is held, and nothing is lost', async () => {
    const { world, active, standby } = await pairWith({ ...SMALL, emergencyPause: false })
    const blocked = active.block()
    await becomes(active, 'degraded')
    const { length } = world.shown
    const { count } = active.machine
    await active.until('ticks', () => active.machine.count > count + 10)
    expect(world.shown).toHaveLength(length)
    blocked.end()
    await becomes(active, 'normal')
    await active.shows(5)
    active.machine.die('SIGKILL')
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it('has output released early in best-effort mode, with a status line', async () => {
    const outputCommit = 'best-effort'
    const { world, active } = await pairWith({ ...SMALL, emergencyPause: false, outputCommit })
    const blocked = active.block()
    await becomes(active, 'best-effort')
    await active.shows(10)
    expect(active.status).toContain(
      `${BEHIND}its output is released before they have it, and a failover may undo it`,
    )
    blocked.end()
    // New output is held again.
    const isCapturing = Promise.withResolvers<void>()
    const stuck = Promise.withResolvers<void>()
    active.machine.onSave = () => {
      if (active.host.stats()?.pacing.state !== 'normal') return undefined
      isCapturing.resolve()
      return stuck.promise
    }
    await isCapturing.promise
    active.machine.print('waits')
    await active.until('it is printed', () =>
      active.told('console').some(({ lines }) => lines.includes('waits')),
    )
    expect(world.shown).not.toContain('waits')
    stuck.resolve()
    await active.until('its release', () => world.shown.includes('waits'))
  })

  it('stays paused after captures if it cannot be throttled', async () => {
    const throttle = { ...SMALL.throttle, max: 1 }
    const { world, active, standby } = await pairWith({ ...SMALL, throttle, emergencyPause: false })
    active.machine.canThrottle = false
    const blocked = active.block()
    await becomes(active, 'degraded')
    const next = Promise.withResolvers<Blockade>()
    active.machine.onSave = () => {
      active.machine.onSave = () => undefined
      next.resolve(active.block())
      return undefined
    }
    blocked.end()
    const blockedAgain = await next.promise
    await blockedAgain.isReached
    const { count } = active.machine
    await world.standby('c') // This only lets time pass.
    expect(active.machine.count).toBe(count)
    blockedAgain.end()
    await active.until('ticks', () => active.machine.count > count + 10)
    active.machine.die('SIGKILL')
    await world.takenOverBy(standby)
    world.checkOutput()
  })
})
