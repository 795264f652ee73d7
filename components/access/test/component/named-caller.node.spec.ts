import type { StateService } from '@mycelium/component'
import { expect, it } from 'vitest'
import { admitDelegated, delegate } from '../../src/component/named-caller.ts'
import { hashOf } from '../../src/component/tokens.ts'
import { DELEGATIONS_OF_PERSON_MAX } from '../../src/constants.ts'
import { callWith, FORBIDDEN, openAccess } from './access-kit.ts'

const WORK = { id: 'random', purpose: 'follow.shop' }
const NAME = 'ann/follow.shop'

/** @param isByLogin - false gives the delegation as for work of an earlier release */
async function openWithDelegation(isByLogin = true) {
  const opened = await openAccess(['full'])
  const { one, logIn } = opened
  const node = await one.contextWith<StateService>(['state'])
  const ann = await logIn('ann', 'default=admin')
  const caller = { name: 'ann', keyHash: isByLogin ? hashOf(ann) : '' }
  await delegate(node, WORK, caller, {})
  const act = async (): Promise<readonly string[] | undefined> => {
    const rule = { role: 'read', on: 'anywhere' } as const
    using admission = await admitDelegated(node, { id: WORK.id, name: 'ann' }, rule, {})
    return admission.actor.grants
  }
  expect(await act()).toEqual(['default=admin'])
  return { ...opened, node, ann, caller, act, login: `ann/login.${hashOf(ann).slice(0, 8)}` }
}

it('a delegation is listed with the keys, for its person and not for others', async () => {
  const { one, ann, login, logIn } = await openWithDelegation()
  const listed = { name: NAME, kind: 'delegation', endsWith: login, grants: ['default=admin'] }
  expect(await callWith(one, ann, 'key.list')).toMatchObject({ keys: [{ name: login }, listed] })
  const bob = await logIn('bob', 'default=admin')
  expect(JSON.stringify(await callWith(one, bob, 'key.list'))).not.toContain(NAME)
  await expect(callWith(one, bob, 'key.remove', { name: NAME })).rejects.toThrow('no key')
})

it.each(['itself', 'its login', 'a logout', 'its person'] as const)(
  'a delegation ends with %s, which names it',
  async (end) => {
    const { one, ann, login, act } = await openWithDelegation()
    const ends = {
      itself: () => callWith(one, ann, 'key.remove', { name: 'follow.shop' }),
      'its login': () => one.call('key.remove', { name: login }),
      'a logout': () => callWith(one, ann, 'access.logout'),
      'its person': () => one.call('person.remove', { name: 'ann' }),
    }
    expect(await ends[end]()).toEqual({ delegations: [NAME] })
    await expect(act()).rejects.toMatchObject(FORBIDDEN)
  },
)

it.each([true, false])('the next person gets no delegation (by login: %s)', async (isByLogin) => {
  const { one, act, logIn } = await openWithDelegation(isByLogin)
  await one.call('person.remove', { name: 'ann' })
  await logIn('ann', 'default=admin')
  await expect(act()).rejects.toMatchObject(FORBIDDEN)
})

it.each([true, false])('a new CA ends a delegation (by login: %s)', async (isByLogin) => {
  const { one, act } = await openWithDelegation(isByLogin)
  await one.call('ca.replace')
  await expect(act()).rejects.toMatchObject(FORBIDDEN)
})

it('a delegation replaces that of the same purpose, and a person has only so many', async () => {
  const { node, caller, act } = await openWithDelegation()
  await delegate(node, { ...WORK, id: 'next' }, caller, {})
  await expect(act()).rejects.toMatchObject(FORBIDDEN)
  const add = (at: number) => delegate(node, { id: `${at}`, purpose: `follow.${at}` }, caller, {})
  for (let at = 1; at < DELEGATIONS_OF_PERSON_MAX; at++) await add(at)
  await expect(add(0)).rejects.toThrow('at most')
})
