/** Disks whose files are removed and QEMUs that hang, in both roles. */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { makeRoleWorld, type RoleNode, type RoleWorld } from './role-kit.ts'

async function makeDiskWorld(): Promise<RoleWorld> {
  const world = await makeRoleWorld()
  world.hasDisk = true
  return world
}

async function remove(world: RoleWorld, id: string, path = ''): Promise<void> {
  await rm(join(world.diskOf(id)!.folder, path), { recursive: true, maxRetries: 5 })
}

async function end(node: RoleNode): Promise<void> {
  await node.host.stop()
  await node.disconnect()
}

const faultOf = (node: RoleNode) => node.until('a fault', () => node.told('fault').at(0))

test('a disk deleted on both hosts at once is recovered from the open files', async () => {
  const world = await makeDiskWorld()
  const { active, standby } = await world.pair()
  await remove(world, 'b')
  await remove(world, 'a')
  expect(await standby.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_DISK' })
  for (const node of [active, standby]) {
    expect(await faultOf(node)).toEqual({ name: 'disk-missing', isPresent: true })
  }
  await end(standby)
  await active.protectedBy()
  await active.shows(5)
  const next = await world.standby('b')
  expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_DISK' })
  await world.takenOverBy(next)
  world.checkOutput()
})

test('a standby takes over with a disk that was just deleted', async () => {
  const world = await makeDiskWorld()
  const standby = await world.standby('b')
  // Hide the missing files from the standby's checks until the active host is gone.
  const disk = standby.machine.disk!
  const isMissing = disk.isMissing.bind(disk)
  disk.isMissing = async () => standby.status.length > 0 && (await isMissing())
  const active = await world.active('a', ['b'])
  await active.protectedBy('b')
  await remove(world, 'b')
  await active.crash()
  await world.takenOverBy(standby)
  expect(await faultOf(standby)).toEqual({ name: 'disk-missing', isPresent: true })
})

test.each(['', 'volume', 'volume/image', 'state.json'])(
  'a stopped guest does not boot from a blank disk when "%s" is gone',
  async (path) => {
    const world = await makeDiskWorld()
    const active = await world.active('a')
    await active.shows(5)
    await active.host.shutDown()
    await end(active)
    await remove(world, 'a', path)
    // The first attempt recreates the files.
    for (let attempt = 0; attempt < 2; attempt++) {
      const next = await world.node('a')
      await expect(next.host.startActive()).rejects.toMatchObject({
        code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
      })
      await end(next)
    }
  },
)

test('a guest that ran before gets no blank disk when its lease record is lost', async () => {
  const world = await makeDiskWorld()
  const { host } = await world.node('a')
  await expect(host.startActive({ isNew: false, fromDisk: true })).rejects.toMatchObject({
    code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
  })
})

test('a standby whose QEMU hangs stops, and leaves the in-sync set', async () => {
  const world = await makeRoleWorld()
  const { active, standby } = await world.pair()
  standby.machine.hangs = true
  expect(await standby.over()).toMatchObject({ message: 'QEMU hung, and was ended' })
  expect(standby.told('fault')).toEqual([{ name: 'qemu-hung', isPresent: true }])
  await active.protectedBy()
})

test('an active host whose QEMU hangs stops, and its standby takes over', async () => {
  const world = await makeRoleWorld()
  const { active, standby } = await world.pair()
  active.machine.hangs = true
  expect(await active.over()).toMatchObject({ message: 'QEMU hung, and was ended' })
  await world.takenOverBy(standby)
  world.checkOutput()
})

test('a hung guest without a standby is kept, and can still be stopped', async () => {
  const world = await makeDiskWorld()
  await world.standby('b')
  const active = await world.active('a')
  await active.shows(5)
  active.machine.hangs = true
  active.host.setPeers([world.nodes[0]!.id]) // Its first checkpoint never completes.
  expect(await faultOf(active)).toEqual({ name: 'qemu-hung', isPresent: true })
  expect(active.machine.isGone).toBe(false)
  await active.host.shutDown()
  expect(await active.over()).toMatchObject({ message: 'the guest has shut down' })
})
