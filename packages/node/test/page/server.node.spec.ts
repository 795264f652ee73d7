/** Tests the server of the web page on two full nodes. tour.ts uses it with a browser. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Daemon } from '../../src/daemon/daemon.ts'
import { must, Place } from '../commands-kit.ts'
import { PATIENCE } from '../volumes-kit.ts'
import { type Client, createAuthenticator, post, send } from './client.ts'
import { filesContaining } from '../stored-files.ts'

const password = 'caf\u00e9 au lait'
const place = new Place()
const daemons = new Map<string, Daemon>()
const local = (line: string, node = 'a') => must(...line.split(' '), '--data-dir', place.path(node))
const codeOf = async (line: string) => /the code ([\w-]+)/.exec(await local(line))?.[1]
let [site, ann]: [Client, Client] = [{ url: '' }, { url: '' }]
let addressCount = 1
/** Returns a client that has not failed to log in yet. */
const stranger = (): Client => ({ ...site, from: `127.0.0.${++addressCount}` })
const logIn = async (way: string, body: object): Promise<Client> => ({
  ...site,
  ...(await post(stranger(), `/login/${way}`, body)),
})
const nameOf = async (client: Client) =>
  (await post<{ name: string }>(client, '/commands/access.whoami')).name

async function start(name: string, pagePort = 0): Promise<void> {
  daemons.set(name, await place.start(name, { vms: false, accessPort: 0, pagePort }))
  await local('status --wait', name)
}

const urlOf = (name: string): Promise<string> =>
  vi.waitFor(async () => {
    const view = JSON.parse(await local('page -o json', name)) as {
      node: string
      machines: { node: string; urls: [string] }[]
    }
    return view.machines.find(({ node }) => node === view.node)!.urls[0]
  }, PATIENCE)

beforeAll(() => local('init --name garden'))
afterAll(() => place[Symbol.asyncDispose]())

it('is off at first, and reports a port that is taken until it is free', async () => {
  const taken = createServer().listen(0, '127.0.0.1')
  await once(taken, 'listening')
  await start('a', (taken.address() as AddressInfo).port)
  expect(await local('page')).toContain('The web page is off')
  await expect(local('page invite ann')).rejects.toThrow('page on')
  await expect(local('page on')).rejects.toThrow(/EADDRINUSE.*set pagePort/)
  taken.close()
  const url = await urlOf('a')
  site = { url, ca: await text(await send({ url }, '/ca.crt')) }
})

it('serves only its own files, under a strict policy, and redirects plain HTTP', async () => {
  const index = await send(site, '/')
  expect(index.headers['content-security-policy']).toContain("script-src 'self';")
  const [script = ''] = /\/main-.*\.js/.exec(await text(index)) ?? []
  expect((await send(site, script)).resume().headers['cache-control']).toContain('immutable')
  for (const path of ['/../package.json', '/constructor', '/commands/status', '/metrics'])
    expect((await send(site, path)).resume().statusCode, path).toBe(404)
  const plain = await fetch(site.url.replace('https', 'http'), { redirect: 'manual' })
  expect(plain.headers.get('location')).toBe(`${site.url}/`)
})

it('the newest first code works once, and only while there is no person', async () => {
  const [replaced, early] = [await codeOf('page on'), await codeOf('page on')]
  const visit = (code: unknown, more = {}) =>
    logIn('code', { code, name: 'Ann ', password, ...more })
  await expect(visit(replaced)).rejects.toThrow('401: the code is wrong')
  await local('person add bob --grant default=read')
  await expect(visit(early)).rejects.toThrow('401')
  expect(await codeOf('page on')).toBeUndefined()
  await local('person remove bob')
  const code = await codeOf('page on')
  expect(await post(site, '/login/ways')).toEqual({ hasPeople: false })
  await expect(visit('7QK4')).rejects.toThrow('12 letters and digits')
  await expect(visit(code, { password: 'short' })).rejects.toThrow('10 to 256 characters')
  await expect(visit(code, { name: '<b>\u202e' })).rejects.toThrow('400: name')
  await expect(visit(code, { name: 'x'.repeat(10_000) })).rejects.toThrow('at most 8192 bytes')
  const typed = code?.toLowerCase().replaceAll('-', ' ')
  const both = await Promise.allSettled([visit(typed), visit(typed)])
  expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  ann = await logIn('password', { name: 'ann', password: password.normalize('NFD') })
  expect(await nameOf(ann)).toBe('ann')
})

it('does nothing without a login, from another origin, or with the wrong role', async () => {
  await local('person add bob --grant default=read')
  const code = await codeOf('page invite bob')
  await expect(logIn('code', { code, name: 'ann', password })).rejects.toThrow('for the name bob')
  const bob = await logIn('code', { code, name: 'bob', password })
  for (const [client, refusal] of [
    [site, '401'],
    [{ ...site, secret: 'a'.repeat(43) }, '401'],
    [{ ...ann, origin: 'https://127.0.0.1' }, '403'],
    [{ ...ann, origin: 'null' }, '403'],
    [bob, 'bob may not do that'],
  ] as const) {
    for (const name of ['overview.show', 'namespace.create'])
      await expect(post(client, `/commands/${name}`, { name: 'shop' })).rejects.toThrow(refusal)
  }
  await expect(
    post({ ...site, origin: 'null' }, '/login/password', { name: 'ann', password }),
  ).rejects.toThrow('403')
  await expect(post(ann, '/commands/kv.get', { key: 'a' })).rejects.toThrow('local socket')
  await expect(post(ann, '/commands/status', '{')).rejects.toThrow('must be JSON')
  await expect(post(ann, '/commands/status', ' '.repeat(2 ** 20 + 1))).rejects.toThrow('at most')
  expect(await local('namespace')).not.toContain('shop')
  await post(ann, '/commands/namespace.create?detached', { name: 'shop' })
  expect(await local('audit show')).toMatch(/namespace-create.* name=shop caller=ann/)
  await expect(
    post(bob, '/commands/key.create', { name: 'ci', grants: ['default=read'] }),
  ).rejects.toThrow('a browser may not')
  await post(bob, '/commands/access.logout')
  await expect(nameOf(bob)).rejects.toThrow('401')
})

it('limits wrong passwords for each address, also when they come at once', async () => {
  const guesser = stranger()
  const guess = (tried: string) =>
    post(guesser, '/login/password', { name: 'ann', password: tried }).catch(String)
  const answers: unknown[] = []
  for (let round = 0; round < 5; round++)
    answers.push(...(await Promise.all([...'abcd'].map(guess))))
  expect(answers.filter((answer) => String(answer).includes('401'))).toHaveLength(5)
  expect(await guess(password)).toMatch(/too many attempts: try again in \d+ s/)
  expect(await nameOf(await logIn('password', { name: 'ann', password }))).toBe('ann')
})

it('accepts a passkey only for a new challenge, at its origin, with a verified user', async () => {
  const { passkey: addPasskey, assert } = createAuthenticator()
  const change = (input: object) => post(ann, '/commands/page.credentials', { password, ...input })
  await expect(change({ addPasskey, password: 'wrong' })).rejects.toThrow('password is wrong')
  await expect(change({ addPasskey: { ...addPasskey, publicKey: 'AAAA' } })).rejects.toThrow(
    'no valid public key',
  )
  await change({ addPasskey })
  expect(await post(ann, '/commands/page.passkeys')).toMatchObject({ passkeys: [{ id: 'AAAA' }] })
  const challenge = () => post<object>(site, '/login/challenge')
  for (const wrong of [
    { challenge: 'a' },
    { origin: 'https://garden.local:8443' },
    { host: 'other.local' },
    { flags: 1 },
    { type: 'webauthn.create' },
    { crossOrigin: true },
  ])
    await expect(logIn('passkey', assert({ ...(await challenge()), ...wrong }))).rejects.toThrow(
      '401',
    )
  await expect(logIn('passkey', createAuthenticator().assert(await challenge()))).rejects.toThrow(
    '401',
  )
  const valid = assert(await challenge())
  const other = await logIn('passkey', valid)
  expect(await nameOf(other)).toBe('ann')
  await expect(logIn('passkey', valid)).rejects.toThrow('401')

  await change({ removePasskey: 'AAAA', newPassword: `new ${password}` })
  await expect(logIn('passkey', assert(await challenge()))).rejects.toThrow('401')
  await expect(logIn('password', { name: 'ann', password })).rejects.toThrow('401')
  await expect(nameOf(other)).rejects.toThrow('401')
  expect(await nameOf(ann)).toBe('ann')
})

it('passes input to a stream, and a code for a forgotten password ends it', async () => {
  const input = await send(ann, '/commands/image.upload', { name: 'never', file: 'file' })
  const lines = createInterface({ input })[Symbol.asyncIterator]()
  const { stream } = JSON.parse(String((await lines.next()).value)) as { stream: string }
  const path = `/streams/${stream}`
  await post(ann, path, { message: { path: 'file' } })
  await post(ann, path, { bytes: 'AAAA' })
  await expect(post(ann, path, { bytes: '?' })).rejects.toThrow('malformed')
  ann = await logIn('code', { code: await codeOf('page invite ann'), name: 'ann', password })
  expect(await text(lines)).toContain('expired or revoked')
  await expect(post(ann, path, { bytes: 'AAAA' })).rejects.toThrow('has ended')
  expect(filesContaining(place.path('a'), password, ann.secret!)).toEqual([])
})

it('a new full node takes the same logins, and restarts with the same certificate', async () => {
  await local(
    `join --token-file ${place.put('token', await local('token create --type full'))}`,
    'b',
  )
  const serialOfB = async (): Promise<string> => {
    await start('b')
    const atB = { ...ann, url: await urlOf('b') }
    expect(await nameOf(atB)).toBe('ann')
    await post(atB, '/login/password', { name: 'ann', password })
    return ((await send(atB, '/')).resume().socket as TLSSocket).getPeerCertificate().serialNumber
  }
  const serial = await serialOfB()
  expect(serial).toMatch(/^\w{32}$/)
  await daemons.get('b')?.[Symbol.asyncDispose]()
  expect(await serialOfB()).toBe(serial)
  const { node } = daemons.get('b')!.status
  await vi.waitFor(async () => {
    expect(await post(ann, '/commands/load.show')).toMatchObject({
      machines: [{ peers: [{ node }] }, { node, day: [] }],
    })
    expect(await post(ann, '/commands/load.show', { node })).toHaveProperty(
      'machines.0.day.0.diskBytes',
    )
  }, PATIENCE)
})

it('closes its port on every node when it is switched off', async () => {
  const urls = [site.url, await urlOf('b')]
  expect(await local('page off')).toContain('is off')
  for (const url of urls)
    await vi.waitFor(() => expect(send({ url }, '/')).rejects.toThrow('ECONNREFUSED'), PATIENCE)
})
