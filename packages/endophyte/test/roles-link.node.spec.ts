/** A link that is cut during a checkpoint, or that outlives its active host. */
import { connect } from 'node:net'
import { PAGE_BYTES } from '@mycelium/ram'
import { describe, expect, it } from 'vitest'
import { LinkCable } from './link-cable.ts'
import { PAGES } from './memory-machine.ts'
import { makeRoleWorld, type RoleNode } from './role-kit.ts'

/** Counts the checkpoints in which most pages were dirty. */
const large = (node: RoleNode): number =>
  node.told('epoch').filter(({ dirtyPages }) => dirtyPages > PAGES / 2).length

/** Cuts the link when half of a large checkpoint has reached the standby. */
async function cutWithin(active: RoleNode, cable: LinkCable): Promise<void> {
  const before = large(active)
  const cut = cable.cutAfter((PAGES / 2) * PAGE_BYTES)
  active.machine.scribble()
  await cut
  // The checkpoint was not acknowledged.
  expect(large(active)).toBe(before)
}

describe('a link that is cut during a checkpoint', () => {
  it('and restored: the checkpoint completes, and a failover works', async () => {
    const world = await makeRoleWorld()
    const { active, standby, cable } = await world.cabledPair()
    const before = large(active)
    await cutWithin(active, cable)
    cable.mend()
    await active.until('the epoch', () => large(active) > before)
    await active.shows(5)
    expect(active.told('backup').some(({ phase }) => phase === 'lost')).toBe(false)
    await active.crash()
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it.each([
    ['its channel', 1_000, {}],
    ['a checkpoint', 600_000, { linkGraceMs: 50 }],
  ])('for longer than %s waits: a resync follows, and a failover works', async (_, ms, config) => {
    const world = await makeRoleWorld()
    world.graceMs = ms
    world.config = config
    const { active, standby, cable } = await world.cabledPair()
    await cutWithin(active, cable)
    await active.until('nobody in sync', () => active.inSync.length === 0)
    cable.mend()
    await active.protectedBy('b')
    await active.shows(5)
    await active.crash()
    await world.takenOverBy(standby)
    world.checkOutput()
  })

  it('and the active host fails: the guest resumes from the previous checkpoint', async () => {
    const world = await makeRoleWorld()
    const { active, standby, cable } = await world.cabledPair()
    await cutWithin(active, cable)
    await active.crash()
    await world.takenOverBy(standby)
    world.checkOutput()
  })
})

it('a standby takes over on lease release, without waiting for the link to break', async () => {
  const world = await makeRoleWorld()
  world.config = { ttlMs: 60_000 } // No renewal reveals the loss to the active host.
  const { active, standby } = await world.pair()
  active.machine.pauseByOther()
  connect(world.server.socketPath).end(active.machine.lastWord).resume()
  await standby.until('the takeover', () => standby.told('takeover').length > 0)
  expect(standby.status).toContain('lost contact with the active host: its lease was released')
})

describe('a lossy link', () => {
  it('costs no standby as long as each outage is shorter than the grace period', async () => {
    const world = await makeRoleWorld()
    world.graceMs = 600_000
    world.config = { ttlMs: 60_000 }
    const { active, cable } = await world.cabledPair()
    const before = active.told('in-sync').length
    for (let round = 0; round < 12; round++) {
      await cable.cutAfter(1 + round * 1_777)
      cable.mend()
      await active.shows(2)
    }
    expect(active.told('in-sync').slice(before)).toEqual([])
    world.checkOutput()
  })

  it.each([false, true])(
    'does not keep a small, silent guest from its first copy, with a disk: %s',
    async (hasDisk) => {
      const world = await makeRoleWorld()
      Object.assign(world, { hasDisk, hasInterval: false, graceMs: 1, config: { ttlMs: 60_000 } })
      const standby = await world.standby('b')
      const cable = new LinkCable(standby.channels.socketPath(standby.id))
      world.cables.push(cable)
      const active = await world.node('a', ['b'], `${world.folder}-of-a`)
      await cable.listen(active.channels.socketPath(standby.id))
      cable.cut()
      await active.host.startActive()
      await active.shows(PAGES)
      active.machine.isSilent = true
      // Each attempt gets further than the last, and its channel ends with the cut.
      for (let bytes = 16; bytes < PAGES * PAGE_BYTES && active.inSync.length === 0; bytes *= 2) {
        const cut = cable.cutAfter(bytes)
        cable.mend()
        await Promise.race([cut, active.protectedBy('b')])
      }
      void cable.cutAfter(Infinity)
      cable.mend()
      await active.protectedBy('b')
    },
  )
})
