import { expect, it } from 'vitest'
import { callerAt, openAccess } from './access-kit.ts'

const OPERATE = { role: 'operate', on: 'network' } as const

it('a running command ends within 2 s after its caller has lost the role', async () => {
  const { clock, one, two, logIn } = await openAccess()
  const caller = await callerAt(two, await logIn('ann', 'network=operate'))
  using admission = await caller.admit(OPERATE, {})
  await clock.advance(10_000)
  expect(admission.revoked.aborted).toBe(false)
  await one.call('person.set', { name: 'ann', grants: ['network=read'] })
  await clock.advance(2_000)
  expect(String(admission.revoked.reason)).toContain('it needs operate on the network')
})

it('without a majority, a change ends within 30 s, and reading goes on', async () => {
  const { clock, two, logIn } = await openAccess()
  const caller = await callerAt(two, await logIn('ann', 'network=operate'))
  using changing = await caller.admit(OPERATE, {})
  using reading = await caller.admit({ ...OPERATE, role: 'read' }, {})
  two.disconnect()
  await clock.advance(15_000)
  expect(changing.revoked.aborted).toBe(false)
  await clock.advance(15_000)
  expect([changing.revoked.aborted, reading.revoked.aborted]).toEqual([true, false])
})

it('one person runs at most 16 commands on a node, which leaves room for others', async () => {
  const { one, logIn } = await openAccess()
  const ann = await callerAt(one, await logIn('ann', 'network=operate'))
  const bob = await callerAt(one, await logIn('bob', 'network=operate'))
  const running = await Promise.all(Array.from({ length: 16 }, () => ann.admit(OPERATE, {})))
  await expect(ann.admit(OPERATE, {})).rejects.toThrow('runs 16 commands already')
  running.push(await bob.admit(OPERATE, {}))
  running.shift()?.[Symbol.dispose]()
  running.push(await ann.admit(OPERATE, {}))
  for (const admission of running) admission[Symbol.dispose]()
})
