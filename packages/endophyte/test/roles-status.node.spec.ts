/** The statistics and status lines that both roles report. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { encodeVmRecord } from '../src/core/vm-record.ts'
import { makeRoleWorld, type RoleNode } from './role-kit.ts'

const count = (node: RoleNode, pattern: RegExp): number =>
  node.status.filter((text) => pattern.test(text)).length

describe('an active host reports', () => {
  it('only checkpoints that a standby acknowledged', async () => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    const stuck = Promise.withResolvers<void>()
    const isCapturing = Promise.withResolvers<void>()
    active.machine.onSave = () => {
      isCapturing.resolve()
      return stuck.promise
    }
    await isCapturing.promise
    await standby.crash()
    await active.until('its loss', () => active.told('backup').at(-1)?.phase === 'lost')
    // This checkpoint completes when no standby is left.
    active.machine.onSave = () => undefined
    stuck.resolve()
    await world.standby('c')
    active.host.setPeers(['c' as RoleNode['id']])
    await active.protectedBy('c')
    await active.shows(5)
    const epochs = active.told('epoch')
    expect(epochs.filter(({ acknowledgedBy }) => acknowledgedBy.length === 0)).toEqual([])
    // One checkpoint was not reported.
    const counters = epochs.map(({ name }) => Number(name.split('.')[1]))
    expect(counters.some((counter, index) => counter > (counters[index - 1] ?? 0) + 1)).toBe(true)
    expect(active.host.stats()?.lastAcknowledged).toBe(epochs.at(-1)?.name)
  })

  it.each([
    ['dies', (standby: RoleNode) => standby.crash()],
    ['loses its link', (standby: RoleNode) => standby.channels.stop()],
  ])('that its standby %s, that it is unprotected, and its recovery', async (_, strike) => {
    const world = await makeRoleWorld()
    const { active, standby } = await world.pair()
    expect(active.status).toEqual([])
    await strike(standby)
    await active.until('both lines', () => active.status.length >= 2)
    const next = await world.standby('c')
    active.host.setPeers([standby.id, next.id])
    await active.protectedBy('c')
    await active.shows(5)
    expect(active.status).toEqual([
      expect.stringMatching(/^b is no longer a standby: .+/),
      'unprotected: no standby is in sync, so the guest is lost if this host fails',
      'protected again: in sync with c',
    ])
  })

  it('that one of two standbys is lost, but not that it is unprotected', async () => {
    const world = await makeRoleWorld()
    const [b] = [await world.standby('b'), await world.standby('c')]
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    await b.crash()
    await active.protectedBy('c')
    await active.shows(5)
    expect(active.status).toEqual([expect.stringMatching(/^b is no longer a standby: .+/)])
  })

  it('once per outage that the record cannot be updated', async () => {
    const world = await makeRoleWorld()
    const { active } = await world.pair()
    const pattern = /^the record was not updated, trying again: .+/
    for (let round = 1; round <= 2; round++) {
      active.failingUpdates = 'not done'
      active.host.setPeers(round === 1 ? [] : ['b' as RoleNode['id']])
      const failures = active.failedUpdates
      await active.until('five failures', () => active.failedUpdates >= failures + 5)
      expect(count(active, pattern)).toBe(round)
      active.failingUpdates = 'none'
      if (round === 1) await active.until('a success', () => active.inSync.length === 0)
      else await active.protectedBy('b')
    }
  })
})

describe('a standby reports', () => {
  it('once that the lease server does not respond', async () => {
    const world = await makeRoleWorld()
    world.isFollowed = false
    const { active, standby } = await world.pair()
    standby.isFailingReads = true
    await active.crash()
    await standby.until('four attempts', () => standby.failedReads >= 4)
    standby.isFailingReads = false
    await world.takenOverBy(standby)
    expect(count(standby, /^the lease server does not answer, trying again$/)).toBe(1)
    expect(count(standby, /^lost contact with the active host: /)).toBe(1)
  })
})

it('a standby that already knows the record requests the lease without reading it', async () => {
  const world = await makeRoleWorld()
  const { active, standby } = await world.pair()
  await active.shows(5)
  let reads = 0
  standby.onRead = (view) => {
    reads++
    return view
  }
  await active.crash()
  await world.takenOverBy(standby)
  expect(reads).toBe(0)
  world.checkOutput()
})

it('a standby takes over even if it read the record just before being added to it', async () => {
  const world = await makeRoleWorld()
  world.isFollowed = false
  const { active, standby } = await world.pair()
  let reads = 0
  standby.onRead = (view) => {
    if (++reads > 1) return view
    const record = encodeVmRecord({ state: 'running', inSync: [] })
    return { ...view, record, version: view.version - 1n }
  }
  await active.crash()
  await world.takenOverBy(standby)
  expect(standby.told('refused-takeover')).toEqual([])
  expect(reads).toBeGreaterThan(1)
  world.checkOutput()
})

describe('an active host whose tracking tier scans all memory', () => {
  it('scans once per checkpoint, after the last device write', async () => {
    const world = await makeRoleWorld()
    world.config = { tier: 'hash' }
    const { active } = await world.pair()
    const { buffer } = active.machine.region
    active.machine.onSave = async () => {
      await nextTurn()
      buffer[100] = (buffer[100]! + 1) % 256
    }
    active.host.setHashing(true)
    const compared = () => active.told('epoch').filter(({ isHashed }) => isHashed)
    await active.until('compared checkpoints', () => compared().length >= 5)
    // A second scan would have found the devices' page.
    for (const epoch of compared()) expect(epoch).toMatchObject({ tailPages: 0, mismatchPages: 0 })
  })
})
