import { generateKeyPairSync, hash, sign } from 'node:crypto'
import { expect, it } from 'vitest'
import { ADDRESS, callerAt, callWith, contextOf, FORBIDDEN, openAccess } from './access-kit.ts'

const CLIENT = { address: ADDRESS }
const ANN = { name: 'ann', password: 'a long password' }
const ORIGIN = 'https://home.local'

/** Makes ann the first person, by a code. */
async function openAsAnn() {
  const opened = await openAccess()
  const { access } = await contextOf(opened.one)
  await access.authority.ensure({})
  await opened.clock.advance(0)
  const logins = await access.logins()
  const code = (await logins.createCode(undefined, {})) ?? ''
  const secret = await logins.byCode({ ...ANN, code: code.toLowerCase() }, CLIENT)
  const caller = await callerAt(opened.one, secret)
  using admission = await caller.admit({ role: 'read', on: 'self' }, {})
  return { ...opened, logins, code, secret, actor: admission.actor }
}

/** Returns a passkey, and a function that signs a challenge as a browser at some origin does. */
function createPasskey() {
  const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const publicKey = keys.publicKey.export({ type: 'spki', format: 'der' }).toString('base64url')
  const answer = (challenge: string, origin = ORIGIN) => {
    const client = Buffer.from(JSON.stringify({ type: 'webauthn.get', origin, challenge }))
    const data = Buffer.concat([hash('sha256', 'home.local', 'buffer'), Buffer.of(0b101)])
    const signed = Buffer.concat([data, hash('sha256', client, 'buffer')])
    return {
      id: 'key',
      clientData: client.toString('base64url'),
      authenticatorData: data.toString('base64url'),
      signature: sign('sha256', signed, keys.privateKey).toString('base64url'),
    }
  }
  return { addPasskey: { id: 'key', publicKey, origin: ORIGIN }, answer }
}

it('the first code makes an admin once, whose password works on every full node', async () => {
  const { one, two, logins, code, secret } = await openAsAnn()
  const grants = ['default=admin', 'network=admin']
  expect(await callWith(one, secret, 'access.whoami')).toMatchObject({ grants })
  await expect(logins.byCode({ ...ANN, code }, CLIENT)).rejects.toMatchObject(FORBIDDEN)
  expect(await logins.createCode(undefined, {})).toBeUndefined()
  const other = await (await (await contextOf(two)).access.logins()).byPassword(ANN, CLIENT)
  const creation = callWith(two, other, 'key.create', { name: 'ci', grants })
  await expect(creation).rejects.toThrow('a browser may not create keys')
})

it('the first code ends with the first person, and does not return after the last', async () => {
  const { clock, one, issue } = await openAccess()
  const { access } = await contextOf(one)
  await access.authority.ensure({})
  await clock.advance(0)
  const logins = await access.logins()
  const code = (await logins.createCode(undefined, {})) ?? ''
  await issue(one.call('person.add', { name: 'bob', grants: ['default=read'] }))
  await one.call('person.remove', { name: 'bob' })
  await expect(logins.byCode({ ...ANN, code }, CLIENT)).rejects.toMatchObject(FORBIDDEN)
})

it('a new password logs the other browsers out', async () => {
  const { one, logins, secret, actor } = await openAsAnn()
  const other = await logins.byPassword(ANN, CLIENT)
  await logins.change(actor, { password: ANN.password, newPassword: 'another password' }, {})
  await callWith(one, secret, 'access.whoami')
  await expect(callWith(one, other, 'access.whoami')).rejects.toMatchObject(FORBIDDEN)
  await expect(logins.byPassword(ANN, CLIENT)).rejects.toThrow('the password is wrong')
})

it('a passkey answers each challenge once, and only for its origin', async () => {
  const { one, logins, actor } = await openAsAnn()
  const { addPasskey, answer } = createPasskey()
  await logins.change(actor, { password: ANN.password, addPasskey }, {})
  const phished = answer(logins.challenge(ADDRESS), 'https://other.local')
  await expect(logins.byPasskey(phished, CLIENT)).rejects.toMatchObject(FORBIDDEN)
  const assertion = answer(logins.challenge(ADDRESS))
  await callWith(one, await logins.byPasskey(assertion, CLIENT), 'access.whoami')
  await expect(logins.byPasskey(assertion, CLIENT)).rejects.toMatchObject(FORBIDDEN)
})

it('an address waits a minute after five failures, and others do not', async () => {
  const { clock, logins } = await openAsAnn()
  const guess = () => logins.byCode({ ...ANN, code: '0000-0000-0000' }, CLIENT)
  for (let count = 0; count < 5; count++) await expect(guess()).rejects.toMatchObject(FORBIDDEN)
  await expect(logins.byPassword(ANN, CLIENT)).rejects.toThrow('too many attempts')
  await logins.byPassword(ANN, { address: '192.0.2.2' })
  await clock.advance(60_000)
  await logins.byPassword(ANN, CLIENT)
})
