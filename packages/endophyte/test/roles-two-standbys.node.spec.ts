import { describe, expect, it, onTestFinished } from 'vitest'
import { makeRoleWorld, type RoleNode } from './role-kit.ts'

/** Returns the number of the last checkpoint that a standby has acknowledged. */
const newestOf = (standby: RoleNode): number =>
  Number(standby.told('applied').at(-1)?.name.split('.').at(-1))

describe('a takeover with two standbys', () => {
  it('goes to one of them, which then uses the other as its standby', async () => {
    const world = await makeRoleWorld()
    const standbys = [await world.standby('b'), await world.standby('c')]
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    await active.shows(5)
    await active.crash()
    const winner = await world.firstToTakeOver(standbys)
    const [other] = standbys.filter((node) => node !== winner)
    await winner.shows(3)
    winner.host.setPeers([other?.id ?? winner.id])
    await winner.protectedBy(String(other?.id))
    expect(other?.told('takeover')).toEqual([])
    expect(winner.machine.errors).toBe(0)
    world.checkOutput()
  })

  it('goes to the standby that is one checkpoint behind if the other fails too', async () => {
    const world = await makeRoleWorld()
    const [newer, older] = [await world.standby('b'), await world.standby('c')]
    const active = await world.active('a', ['b', 'c'])
    await active.protectedBy('b', 'c')
    await active.shows(5)
    const [held, silence] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    onTestFinished(() => silence.resolve())
    active.onSend = (to) => {
      if (to !== older.id) return undefined
      held.resolve()
      return silence.promise
    }
    await held.promise
    // Only messages older than the blocked one were sent, so this standby stays behind.
    await newer.until('an epoch more', () => newestOf(newer) > newestOf(older))
    const { length } = active.told('console')
    await active.until('a while in which it says more', () => {
      return active.told('console').length >= length + 20
    })
    await Promise.all([active.crash(), newer.crash()])
    await world.takenOverBy(older)
    expect(newestOf(newer)).toBe(newestOf(older) + 1)
    world.checkOutput()
  })
})
