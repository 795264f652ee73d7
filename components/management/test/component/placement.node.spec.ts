import { expect, it } from 'vitest'
import { openManagement } from './management-kit.ts'

it('capacity counts unreachable and drained machines as lost already', async () => {
  const { one, two, three, guest, say } = await openManagement()
  Object.assign(guest, { node: two.id, standbys: [three.id] })
  expect(await say(one, 'capacity')).toContain('the others can carry all its work')
  three.disconnect()
  const cut = await say(one, 'capacity')
  expect(cut).toContain(`Without ${two.id}, web stops.`)
  expect(cut).toContain(`${three.id} is unreachable`)
  await three.connect()
  await say(one, `drain ${three.id}`)
  const drained = await say(one, 'capacity')
  expect(drained).toContain(`Without ${two.id}, web stops.`)
  expect(drained).toContain(`${three.id} is drained`)
})

it('rebalance moves nothing without consent, and only from a full node', async () => {
  const { one, two, three, guest, say } = await openManagement(['full', 'full', 'light'])
  Object.assign(guest, { node: one.id, wanted: two.id })
  expect(await say(one, 'rebalance --plan')).toBe('1. web moves.\nNothing was done.\n')
  await expect(say(one, 'rebalance')).rejects.toThrow('give --yes')
  await expect(say(three, 'rebalance -y')).rejects.toThrow('run this on a full node')
  expect(guest.node).toBe(one.id)
  expect(await say(one, 'rebalance -y')).toContain('The move is done.')
  expect(guest.node).toBe(two.id)
  expect(await say(one, 'rebalance')).toBe('Nothing needs to move.\n')
})

it('capacity shows used beside reserved memory, which the verdict does not ask for', async () => {
  const { one, two, three, guest, say, time } = await openManagement()
  Object.assign(guest, { node: two.id, standbys: [three.id] })
  const text = await say(one, 'capacity')
  expect(text).toContain(
    `On ${two.id}, guests reserve 2000 of 8000 MiB and use 700 MiB. Other programs use 300 MiB. ` +
      `New guests may reserve 5488 MiB. Its CPUs are 35 % busy.\n`,
  )
  expect(text).toContain(`On ${three.id}, guests reserve 2000 of 8000 MiB.\n`)
  expect(await time.during(one.call('placement.capacity'))).not.toHaveProperty('usage')
})

it('rebalance moves for load only with --load, and a busy machine is no failure', async () => {
  const { one, two, guest, say } = await openManagement()
  Object.assign(guest, { node: one.id, standbys: [two.id] })
  expect(await say(one, 'rebalance -y')).toBe('Nothing needs to move.\n')
  expect(await say(one, 'rebalance --load --plan')).toContain('1. web is busy.\nOne stays busy.')
  expect(await say(one, 'rebalance --load -y')).toContain('The move is done.')
  expect(guest.node).toBe(two.id)
})

it('allows one move at a time, and ends that of a node that has lost the lease', async () => {
  const { one, two, three, guest, time } = await openManagement()
  Object.assign(guest, { node: one.id, isStuck: true })
  const moveTo = (to: string) => ({ kind: 'guest', name: 'web', from: one.id, to })
  const first = one.call('placement.move', moveTo(two.id))
  await time.pass(1_000)
  await expect(two.call('placement.move', moveTo(three.id))).rejects.toThrow('another rebalance')
  one.disconnect()
  await expect(time.during(first)).rejects.toThrow(/lease/)
  guest.isStuck = false
  await time.until(() => two.call('placement.move', moveTo(three.id)))
  expect(guest.node).toBe(three.id)
})
