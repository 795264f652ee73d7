/** Output waits for the active host's own disk, from which a guest may boot after a power cut. */
import { expect, onTestFinished, test } from 'vitest'
import { decodeVmRecord } from '../src/core/vm-record.ts'
import { makeRoleWorld, type RoleNode, type RoleWorld, VM } from './role-kit.ts'

async function makeDiskWorld(): Promise<RoleWorld> {
  const world = await makeRoleWorld()
  world.hasDisk = true
  return world
}

/** Makes flushes of the host's disk wait until the returned promise is settled. */
function holdFlushes({ machine }: RoleNode): PromiseWithResolvers<void> {
  const flushes = Promise.withResolvers<void>()
  machine.onFlush = () => flushes.promise
  onTestFinished(() => flushes.resolve())
  return flushes
}

/**
 * Makes the guest write, flush and print, and waits until the standby has acknowledged all that.
 */
async function commitOn(active: RoleNode): Promise<PromiseWithResolvers<void>> {
  const { machine } = active
  const epochs = async (count: number): Promise<void> => {
    const wanted = active.told('epoch').length + count
    await active.until('epochs', () => active.told('epoch').length >= wanted)
  }
  // Keep the guest from writing on its own.
  machine.throttle = () => true
  machine.intensity = 1
  await epochs(2)
  await machine.disk?.volume.write(0, new Uint8Array(4_096).fill(7))
  const flushes = holdFlushes(active)
  await machine.disk?.volume.flush()
  machine.print('COMMITTED')
  await epochs(3)
  return flushes
}

test("output waits for the active host's flush, even if the standby is in sync", async () => {
  const world = await makeDiskWorld()
  const { active } = await world.pair()
  const flushes = await commitOn(active)
  expect(world.shown).not.toContain('COMMITTED')
  flushes.resolve()
  await active.until('the commit', () => world.shown.includes('COMMITTED'))
})

test("if the active host's flush fails, output is withheld and the standby resumes", async () => {
  const world = await makeDiskWorld()
  const { active, standby } = await world.pair()
  const flushes = await commitOn(active)
  flushes.reject(new Error('EIO'))
  expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_DISK' })
  await standby.until('its takeover', () => standby.told('takeover').at(0))
  await active.host.stop()
  expect(world.shown).not.toContain('COMMITTED')
})

test('if the flush fails before the record lists the standby, output is withheld', async () => {
  const world = await makeDiskWorld()
  await world.standby('b')
  const active = await world.active('a')
  await active.shows(1)
  active.failingUpdates = 'not done'
  active.host.setPeers([world.nodes[0]!.id])
  await active.until('an update', () => active.failedUpdates > 0)
  const flushes = await commitOn(active)
  flushes.reject(new Error('EIO'))
  expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_DISK' })
  expect(world.shown).not.toContain('COMMITTED')
})

test('a standby that takes over stays in the record until its disk is marked used', async () => {
  const world = await makeDiskWorld()
  const { active, standby } = await world.pair()
  const flushes = holdFlushes(standby)
  await active.crash()
  await standby.until('its guest', () => standby.told('console').length >= 50)
  const { record } = await standby.leases.read(VM)
  expect(decodeVmRecord(record).inSync).toEqual(['b'])
  expect(standby.told('output')).toEqual([])
  flushes.resolve()
  await standby.shows(1)
})

test('the statistics count the data that the guest writes, and no zeroed range', async () => {
  const world = await makeDiskWorld()
  const { active } = await world.pair()
  const flushes = await commitOn(active)
  flushes.resolve()
  const before = active.host.stats()?.writtenBytes ?? Number.NaN
  await active.machine.disk?.volume.writeZeroes(0, 8_192)
  await active.machine.disk?.volume.write(0, new Uint8Array(4_096).fill(8))
  expect(active.host.stats()?.writtenBytes).toBe(before + 4_096)
})
