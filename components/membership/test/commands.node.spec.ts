/** The commands with which a node creates, joins and leaves a network, and keeps its identity. */
import { globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathsOf } from '@mycelium/component/cli'
import type { LanAnswer } from '@mycelium/fabric'
import { parseJoinCode } from '@mycelium/identity'
import { expect, it } from 'vitest'
import { MEMBERSHIP_WORDS } from '../src/component/words.ts'
import { redeemAtAny, tokenForCode } from '../src/redeem-code.ts'
import { createFounder, Machine } from './machine.ts'

it('creates a network, and rotates its keys', async () => {
  const machine = new Machine()
  expect(await machine.say('identity show')).toContain('network  none')
  await expect(machine.say('init --name a --authority-threshold 2')).rejects.toThrow('founders')
  expect(await machine.say('init --name garden')).toMatch(/an authority\nnetwork {2}garden/)
  for (const what of ['certificate', 'network-key', 'isolation-key'])
    expect(await machine.say(`identity rotate --what ${what}`)).toContain('garden')
  const next = /next +(\w+)/.exec(await machine.say('identity rotate --what node-key'))?.[1]
  expect(await machine.say('identity show')).toContain(`node     ${next}`)
  expect(await machine.say('audit verify')).toContain('intact')
})

it('creates, lists and revokes tokens', async () => {
  const founder = await createFounder()
  await expect(founder.say('token create')).rejects.toThrow('would have no address')
  await expect(founder.say('token create --address nas')).rejects.toThrow('not a multiaddr')
  await founder.start()
  expect(await founder.say('token create --type light --role web')).toMatch(/^myc1_\S+$/)
  const [, id] = /^(\S+) +light +web /m.exec(await founder.say('token list')) ?? []
  expect(await founder.say(`token revoke ${id}`)).toContain('is revoked')
  founder.hooks.isRevoked = () => true
  await expect(founder.say('token create')).rejects.toThrow('cannot admit nodes')
})

it('admits a machine with a code, which works only once', async () => {
  const [founder, other, late] = [await createFounder(), new Machine(), new Machine()]
  const at = `127.0.0.1:${await founder.start()}`
  const code = await founder.say('code create --type light')
  const redeem = async (machine: Machine, where: { at?: string }) => {
    const { context } = await machine.createContext()
    return await tokenForCode(code, where.at, { ...context, paths: pathsOf(machine.options) })
  }
  await expect(redeem(other, {})).rejects.toThrow('give --at')
  await expect(redeem(other, { at: 'a b' })).rejects.toThrow('HOST or HOST:PORT')
  const token = await redeem(other, { at })
  await other.call('join', { token })
  expect(await other.say('identity show')).toMatch(/garden.*\ntype +light/)
  await expect(redeem(other, { at })).rejects.toMatchObject({ name: 'MemberAlreadyError' })
  await expect(redeem(late, { at })).rejects.toMatchObject({ name: 'JoinCodeError' })
  await expect(late.call('join', { token })).rejects.toMatchObject({ name: 'JoinError' })
  await expect(late.say(`join ${token}`)).rejects.toThrow('must not be an argument')
})

it('tries the machines that answer for a code, and says if there are none', async () => {
  const founder = await createFounder()
  const answer = {
    name: 'code',
    peer: 'founder' as LanAnswer['peer'],
    host: '127.0.0.1',
    port: await founder.start(),
  }
  const code = parseJoinCode(await founder.say('code create'))
  const redeem = (...answers: LanAnswer[]) =>
    redeemAtAny(code, answers, new AbortController().signal)
  await expect(redeem()).rejects.toThrow('no machine on this LAN answers')
  await new Machine().call('join', { token: await redeem(answer) })
  await expect(redeem(answer, answer)).rejects.toMatchObject({ name: 'JoinCodeError' })
})

it('lets only a member rejoin', async () => {
  const machine = new Machine()
  const file = join(machine.folder, 'token')
  writeFileSync(file, 'myc1_token', { mode: 0o600 })
  await expect(machine.say(`rejoin --token-file ${file}`)).rejects.toMatchObject({
    name: 'NotMemberError',
  })
})

it('leaves with the only copy of something only when forced', async () => {
  const founder = await createFounder()
  await founder.start()
  founder.hooks.irreplaceable = async () => ['the volume data', 'the volume logs']
  await expect(founder.say('leave')).rejects.toThrow('the volume data and 1 more')
  founder.hooks.irreplaceable = () => Promise.reject(new Error('there is no majority'))
  await expect(founder.say('leave')).rejects.toThrow('cannot determine now')
  await expect(founder.say('leave --force')).rejects.toThrow('could not notify an authority')
  expect(await founder.say('identity show')).toContain('network  none')
})

it('restores an identity on another machine', async () => {
  const [founder, other] = [await createFounder(), new Machine()]
  const [secret, file] = [join(other.folder, 'passphrase'), join(other.folder, 'backup')]
  writeFileSync(secret, 'a long enough passphrase', { mode: 0o600 })
  const restore = `identity restore --passphrase-file ${secret} ${file}`
  await expect(other.say(restore)).rejects.toThrow('cannot be read')
  await founder.say(`identity backup --passphrase-file ${secret} ${file}`)
  expect(await other.say(restore)).toBe(await founder.say('identity show'))
})

it('keeps a damaged audit log, and fails its verification', async () => {
  const founder = await createFounder()
  for (const file of globSync(join(founder.paths.dataFolder, 'audit/*.*')))
    writeFileSync(file, 'this is no audit log, but long enough to have a header'.repeat(9))
  const { exitCode, stdout } = await founder.run('audit verify')
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining('an earlier audit log')])
})

it.each([
  ['ERR_IDENTITY_DAMAGED', '/data/identity/node-key', 'join as a new node'],
  ['ERR_IDENTITY_DAMAGED', '/data/identity/network-key', 'remove this file'],
  ['ERR_IDENTITY_AUDIT_DAMAGED', '/data/audit/1', 'move /data/audit away'],
])('has a remedy for %s at %s', (code, path, remedy) => {
  const error = Object.assign(new Error('it is damaged'), { code, path })
  expect(MEMBERSHIP_WORDS.remedyOf?.(error)).toContain(remedy)
})
