import { expect, it } from 'vitest'
import { decodeToken } from '../../src/component/tokens.ts'
import { INVITATION_SECONDS } from '../../src/constants.ts'
import { ADDRESS, callWith, contextOf, FORBIDDEN, openAccess } from './access-kit.ts'

const ANN = { name: 'ann', grants: ['default=admin'] }

it('an invitation names every full node, and becomes a login once', async () => {
  const { one, two, issue } = await openAccess(['full', 'full', 'light'])
  const { secret: invitation, token } = await issue(one.call('person.add', ANN))
  expect(decodeToken(token).addresses).toHaveLength(2)
  const { secret } = (await callWith(two, invitation, 'access.login')) as { secret: string }
  await expect(callWith(one, invitation, 'access.login')).rejects.toMatchObject(FORBIDDEN)
  expect(one.audit.at(-1)).toMatchObject({ event: 'access:refused', address: ADDRESS })
  expect(await callWith(one, secret, 'access.whoami')).toMatchObject({ grants: ANN.grants })
  await callWith(one, secret, 'access.logout')
  await expect(callWith(two, secret, 'access.whoami')).rejects.toMatchObject(FORBIDDEN)
})

it('an invitation ends with the next one, and after a day', async () => {
  const { clock, one, issue } = await openAccess(['full'])
  const first = await issue(one.call('person.add', ANN))
  await expect(one.call('person.add', ANN)).rejects.toThrow('ann exists already')
  const second = await issue(one.call('person.invite', { name: 'ann' }))
  await expect(callWith(one, first.secret, 'access.whoami')).rejects.toMatchObject(FORBIDDEN)
  await one.kill()
  await clock.advance((INVITATION_SECONDS - 10) * 1_000)
  await one.start()
  await callWith(one, second.secret, 'access.whoami')
  await clock.advance(10_000)
  await expect(callWith(one, second.secret, 'access.whoami')).rejects.toMatchObject(FORBIDDEN)
})

it("a person's key has no more than the person, and ends with the person", async () => {
  const { one, two, issue, logIn } = await openAccess()
  const ann = await logIn('ann', 'default=operate')
  const create = (by: string, grant: string) =>
    issue(callWith(one, by, 'key.create', { name: 'ci', grants: [grant] }))
  await expect(create(ann, 'default=admin')).rejects.toThrow('cannot grant it')
  const { secret } = await create(ann, 'default=operate')
  await expect(create(ann, 'default=read')).rejects.toThrow('there is a key ann/ci already')
  await expect(create(secret, 'default=read')).rejects.toThrow('only people may create keys')
  await one.call('person.set', { name: 'ann', grants: ['default=read'] })
  expect(await callWith(two, secret, 'access.whoami')).toMatchObject({ grants: ['default=read'] })
  await one.call('person.remove', { name: 'ann' })
  expect(await two.call('person.list')).toEqual({ people: [] })
  await expect(callWith(two, secret, 'access.whoami')).rejects.toMatchObject(FORBIDDEN)
})

it('people see and remove only their own keys, and admins of the network all', async () => {
  const { one, issue, logIn } = await openAccess()
  const [ann, bob] = [await logIn('ann', 'default=read'), await logIn('bob', 'network=admin')]
  await issue(callWith(one, ann, 'key.create', { name: 'ci', grants: ['default=read'] }))
  await issue(callWith(one, bob, 'key.create', { name: 'ci', grants: ['network=read'] }))
  const keysOf = async (secret: string) => {
    const { keys } = (await callWith(one, secret, 'key.list')) as { keys: Record<string, string>[] }
    return keys.filter(({ kind }) => kind === 'api').map(({ name }) => name)
  }
  expect([await keysOf(ann), await keysOf(bob)]).toEqual([['ann/ci'], ['ann/ci', 'bob/ci']])
  await expect(callWith(one, ann, 'key.remove', { name: 'bob/ci' })).rejects.toThrow('no key')
  await callWith(one, ann, 'key.remove', { name: 'ci' })
  expect(await keysOf(bob)).toEqual(['bob/ci'])
})

it('a node that is cut off lets known callers read, and nothing else', async () => {
  const { two, logIn } = await openAccess()
  const ann = await logIn('ann', 'network=admin')
  await callWith(two, ann, 'access.whoami')
  two.disconnect()
  expect(await callWith(two, ann, 'access.whoami')).toMatchObject({ grants: ['network=admin'] })
  const removal = callWith(two, ann, 'person.remove', { name: 'ann' })
  await expect(removal).rejects.toThrow('reaches no majority')
  await expect(callWith(two, 'x'.repeat(43), 'access.whoami')).rejects.toThrow('cannot check')
})

it('a node that is cut off lets nobody in if staleLogins is off', async () => {
  const { two, logIn } = await openAccess(undefined, { staleLogins: false })
  const ann = await logIn('ann', 'network=admin')
  await callWith(two, ann, 'access.whoami')
  const logins = await (await contextOf(two)).access.logins()
  two.disconnect()
  await expect(callWith(two, ann, 'access.whoami')).rejects.toThrow('staleLogins is off')
  const login = logins.byPassword({ name: 'ann', password: 'made-up' }, { address: ADDRESS })
  await expect(login).rejects.toThrow('staleLogins is off')
})

it('a light node manages nobody', async () => {
  const { two } = await openAccess(['full', 'light'])
  await expect(two.call('person.add', ANN)).rejects.toThrow('only full nodes manage access')
})

it('a namespace keeps its quota, and stays while somebody has a role in it', async () => {
  const { one, logIn } = await openAccess()
  await expect(logIn('ann', 'shop=admin')).rejects.toThrow('shop')
  await one.call('namespace.create', { name: 'shop', projects: 2, diskMebibytes: 9 })
  await expect(one.call('namespace.create', { name: 'shop' })).rejects.toThrow('already')
  await expect(one.call('namespace.remove', { name: 'default' })).rejects.toThrow('built in')
  await one.call('namespace.set', { name: 'shop', diskMebibytes: 'none', reachesLan: true })
  const ann = await logIn('ann', 'shop=admin')
  const usage = { memoryMebibytes: 0, diskMebibytes: 0, projects: 0 }
  expect(await callWith(one, ann, 'namespace.list')).toEqual({
    namespaces: [{ name: 'shop', quota: { projects: 2 }, reachesLan: true, usage }],
  })
  const raise = callWith(one, ann, 'namespace.set', { name: 'shop', projects: 3 })
  await expect(raise).rejects.toThrow('it needs admin on the network')
  await expect(one.call('namespace.remove', { name: 'shop' })).rejects.toThrow('ann still has')
  await one.call('person.remove', { name: 'ann' })
  await one.call('namespace.remove', { name: 'shop' })
  expect(await one.call('namespace.list')).toMatchObject({ namespaces: [{ name: 'default' }] })
})

it('an SSH key is a login that only its person and admins may add', async () => {
  const { one, logIn } = await openAccess()
  const ann = await logIn('ann', 'default=read')
  await logIn('bob', 'default=read')
  const { sshKeys, authenticate } = (await contextOf(one)).access
  const caller = await authenticate({ authorization: `Bearer ${ann}` }, ADDRESS)
  using admission = await caller.admit({ role: 'read', on: 'self' }, {})
  const asAnn = { actor: admission.actor }
  const key = { person: 'ann', label: 'laptop', fingerprint: 'SHA256:a' } as const
  await expect(sshKeys.add({ ...key, person: 'bob' }, asAnn)).rejects.toMatchObject(FORBIDDEN)
  await sshKeys.add(key, asAnn)
  await expect(sshKeys.add({ ...key, person: 'bob' }, {})).rejects.toThrow('added already')
  expect(await sshKeys.list(asAnn)).toEqual([{ name: 'ann/ssh.laptop', fingerprint: 'SHA256:a' }])
  const bySsh = { caller: await sshKeys.callerOf('SHA256:a', ADDRESS) }
  expect(await one.call('access.whoami', {}, bySsh)).toMatchObject({ grants: ['default=read'] })
  await sshKeys.remove('SHA256:a', asAnn)
  expect(await sshKeys.has('SHA256:a')).toBe(false)
})

it('a caller without a key, such as a bridge, lists the namespaces of its grants', async () => {
  const { one } = await openAccess(['full'])
  for (const name of ['blog', 'shop']) await one.call('namespace.create', { name })
  const { access } = await contextOf(one)
  const bridge = { name: 'bridge:garden', address: ADDRESS, grants: ['shop=read'] }
  const caller = await access.callerWith(bridge)
  expect(await one.call('namespace.list', {}, { caller })).toMatchObject({
    namespaces: [{ name: 'shop' }],
  })
})
