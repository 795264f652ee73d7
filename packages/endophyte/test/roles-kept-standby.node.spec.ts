/** A second standby protects a guest throughout its migration. */
import { describe, expect, it } from 'vitest'
import { makeRoleWorld } from './role-kit.ts'

async function threeHosts(hasDisk: boolean) {
  const world = await makeRoleWorld()
  world.hasDisk = hasDisk
  // The others wait for the target's lease, and would get a short one on a busy machine.
  world.config = { outlastsLease: true, ttlMs: 5_000 }
  const [target, other] = await Promise.all([world.standby('b'), world.standby('c')])
  target.host.setPeers([other.id])
  const source = await world.active('a', ['b', 'c'])
  await source.protectedBy('b', 'c')
  await source.shows(5)
  const members = () => target.told('in-sync').map((event) => event.members.join())
  return { world, target, other, members, move: () => source.host.handOver(target.id) }
}

describe.each([
  ['without a disk', false],
  ['with a disk', true],
])('the other standby of a guest %s', (_, hasDisk) => {
  it('stays in sync across the migration, and takes over later', async () => {
    const { world, target, other, members, move } = await threeHosts(hasDisk)
    await move()
    await target.shows(20)
    expect(members()).toEqual(['c'])
    const phases = target.told('backup').map(({ phase }) => phase)
    expect(phases).toEqual(['greeting', 'filling', 'joining', 'in-sync'])
    await Promise.all([world.takenOverBy(other), target.crash()])
    world.checkOutput()
  })

  // With a disk, the messages are its offer, `continue`, the memory's offer, and the checkpoint.
  it.each(hasDisk ? [0, 2, 4] : [2])(
    'takes over if the target fails after %i messages',
    async (count) => {
      const { world, target, other, move } = await threeHosts(hasDisk)
      const reached = Promise.withResolvers<void>()
      const ended = Promise.withResolvers<void>()
      let sent = 0
      target.onSend = () => {
        if (sent++ < count) return undefined
        reached.resolve()
        return ended.promise
      }
      await Promise.all([move(), reached.promise])
      expect(target.told('output')).toEqual([])
      await Promise.all([world.takenOverBy(other), target.crash().then(ended.resolve)])
      world.checkOutput()
    },
  )
})

it('output passes again if the other standby fails during the migration', async () => {
  const { world, target, other, members, move } = await threeHosts(true)
  let crashed: Promise<void> | undefined
  target.onEvent = (name) => void (name === 'lease' && (crashed = other.crash()))
  target.onUpdate = () => crashed
  await move()
  await target.shows(5)
  expect(members().at(-1)).toBe('')
  world.checkOutput()
})

it('a standby whose first channel fails is resynced', async () => {
  const { world, target, other, members, move } = await threeHosts(true)
  let sent = 0
  target.onSend = () => (sent++ === 1 ? Promise.reject(new Error('it fails')) : undefined)
  await move()
  await target.until('the resync', () => members().join('|') === 'c||c')
  await Promise.all([world.takenOverBy(other), target.crash()])
  world.checkOutput()
})

it('a target that hangs before its first checkpoint gives way to the other standby', async () => {
  const { world, target, other, move } = await threeHosts(false)
  target.onEvent = (name) => void (name === 'moved' && (target.machine.hangs = true))
  await Promise.all([world.takenOverBy(other), move()])
  world.checkOutput()
})
