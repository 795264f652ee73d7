/** A VM's disk in both roles, without QEMU: what the guest finds on it after a takeover. */
import { spawnSync } from 'node:child_process'
import { mkdir, open } from 'node:fs/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { PAGES } from './memory-machine.ts'
import { makeRoleWorld, type RoleNode, type RoleWorld } from './role-kit.ts'

async function makeDiskWorld(): Promise<RoleWorld> {
  const world = await makeRoleWorld()
  world.hasDisk = true
  return world
}

/** Simulates a crash of the host process that leaves only its files. */
async function die(node: RoleNode): Promise<void> {
  await node.crash()
  await node.host.stop()
}

describe('a guest with a disk', () => {
  test('finds its writes up to the checkpoint after a failover', async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    await active.crash()
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  test('can fail back to its previous host', async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    await die(active)
    await world.takenOverBy(standby)
    const again = await world.standby('a')
    standby.host.setPeers([again.id])
    await standby.protectedBy('a')
    await standby.shows(5)
    await standby.crash()
    await world.takenOverBy(again)
    world.checkOutput()
  })

  test('fails over to one of two standbys, and then to the other', async () => {
    const world = await makeDiskWorld()
    const standbys = [await world.standby('b'), await world.standby('c')]
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    await active.shows(5)
    await active.crash()
    const winner = await world.firstToTakeOver(standbys)
    const other = standbys.find((node) => node !== winner) ?? winner
    winner.host.setPeers([other.id])
    await winner.protectedBy(other.id)
    await winner.shows(5)
    await winner.crash()
    await world.takenOverBy(other)
    expect(winner.machine.errors).toBe(0)
  })

  test.each(['a', 'b'])('boots from disk on %s when all memory images are lost', async (id) => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    await Promise.all([die(active), die(standby)])
    const seen = world.lastShown
    const hasty = await world.node(id)
    await expect(hasty.host.startActive()).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
    })
    await hasty.disconnect()
    const next = await world.node(id)
    await next.host.startActive({ fromDisk: true })
    const pages = Array.from({ length: PAGES }, (_, page) => next.machine.readDisk(page))
    expect(Math.max(...(await Promise.all(pages)))).toBeGreaterThanOrEqual(seen)
  })

  test('does not boot from a stale disk', async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    await die(standby)
    await active.protectedBy()
    await active.shows(5)
    await die(active)
    const old = await world.node('b')
    await expect(old.host.startActive({ fromDisk: true })).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
    })
  })

  test('that shut down as its standby died restarts only on its last host', async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    await die(standby)
    active.machine.shutDown()
    await active.over()
    const { count } = active.machine
    await die(active)
    const other = await world.node('b')
    await expect(other.host.startActive()).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
    })
    const next = await world.active('a')
    expect(await next.machine.readDisk(count % PAGES)).toBeGreaterThanOrEqual(count)
  })

  test.each(['shutDown', 'pressPowerButton', 'a power-off without a flush'] as const)(
    'after %s restarts on a standby, with all its writes',
    async (end) => {
      const world = await makeDiskWorld()
      const { active, standby } = await world.pair()
      await active.shows(5)
      if (end === 'a power-off without a flush') active.machine.shutDown()
      else await active.host[end]()
      await Promise.all([active.over(), standby.over()])
      const { count } = active.machine
      await Promise.all([active, standby].map(die))
      const next = await world.active('b')
      expect(await next.machine.readDisk(count % PAGES)).toBeGreaterThanOrEqual(count)
    },
  )

  test('restarts on a standby although a handover was refused during its shutdown', async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    await active.shows(5)
    const shutDown = active.host.shutDown()
    await expect(active.host.handOver(standby.id)).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_MOVED',
    })
    await Promise.all([shutDown, standby.over()])
    const { count } = active.machine
    await Promise.all([active, standby].map(die))
    const next = await world.active('b')
    expect(await next.machine.readDisk(count % PAGES)).toBeGreaterThanOrEqual(count)
  })

  test("starts fresh under a former VM's name, unless another host did so first", async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    active.machine.shutDown()
    await Promise.all([active.over(), standby.over()])
    const { epoch = 0n } = active.told('lease').at(-1) ?? {}
    await Promise.all([active, standby].map(die))
    const late = await world.node('b')
    await expect(late.host.startActive({ isNew: true, after: epoch - 1n })).rejects.toMatchObject({
      code: 'ERR_ENDOPHYTE_NOT_IN_SYNC',
    })
    const next = await world.node('c')
    await next.host.startActive({ isNew: true, after: epoch })
    expect(next.machine.readDisk(0)).toBeDefined()
  })

  test('is not replicated to a host without a disk, and a status line says so', async () => {
    const world = await makeRoleWorld()
    const standby = await world.standby('b')
    world.hasDisk = true
    const active = await world.active('a', ['b'])
    const line = "b could not resync the guest's disk: the standby has no disk"
    await active.until(line, () => active.status.includes(line))
    expect(active.inSync).toEqual([])
    expect(standby.told('applied')).toEqual([])
  })

  test('keeps running when a standby stops and reports a full disk', async ({ skip }) => {
    const world = await makeDiskWorld()
    const { folder = '' } = world.diskOf('b') ?? {}
    await mkdir(folder)
    const { status } = spawnSync('mount', [
      '-t',
      'tmpfs',
      '-o',
      'size=64k,mode=700',
      'none',
      folder,
    ])
    if (status !== 0) skip('needs the right to mount')
    onTestFinished(() => void spawnSync('umount', ['--lazy', folder]))
    const standby = await world.standby('b')
    const active = await world.active('a', ['b'])
    expect(await standby.over()).toMatchObject({
      message: expect.stringContaining('no space left'),
    })
    await active.shows(5)
  })

  test('fails over instead of seeing a disk error while a standby has a replica', async () => {
    const world = await makeDiskWorld()
    const { active, standby } = await world.pair()
    const { folder = '' } = world.diskOf('a') ?? {}
    const image = await open(`${folder}/volume/image`, 'r+')
    // Corrupt a block that the guest does not keep overwriting.
    await image.write(Buffer.alloc(4_096, 7), 0, 4_096, 8_192)
    await image.close()
    const answer = active.machine.disk?.volume.read(8_192, new Uint8Array(4_096))
    answer?.catch(() => {})
    expect(await active.over()).toMatchObject({ code: 'ERR_ENDOPHYTE_DISK' })
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  test('sees a disk error if its standby is gone, although the record still names it', async () => {
    const world = await makeDiskWorld()
    world.config = { ...world.config, outlastsLease: true }
    const cable = await world.leaseCable('a')
    const { active, standby } = await world.pair()
    cable.cut()
    await standby.crash()
    await active.until('the loss', () => active.told('backup').at(-1)?.phase === 'lost')
    const image = await open(`${world.diskOf('a')?.folder}/volume/image`, 'r+')
    await image.write(Buffer.alloc(4_096, 7), 0, 4_096, 8_192)
    await image.close()
    await expect(active.machine.disk?.volume.read(8_192, new Uint8Array(4_096))).rejects.toThrow()
    cable.mend()
    await active.shows(5)
  })
})
