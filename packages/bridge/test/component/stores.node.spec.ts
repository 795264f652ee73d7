/** The backup store that one network keeps for the other. */
import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { CommandContext } from '@mycelium/component/cli'
import type { TestNode } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import type { Tunnel } from '../../src/backups/tunnel.ts'
import { joinBridge } from '../../src/component/index.ts'
import { createFolder, openNetworks, problemsOf } from './bridges-kit.ts'

const STORE = { bridge: 'garden', name: 'backups' }
const EXPORT = 'bridge export parents backups --size 10M'
const DATA = 'a snapshot'
const FILE = `snapshots/${hash('sha256', DATA)}`

type Way = Pick<Tunnel, 'restServer' | 'login'>

/** Sends a request for the one file of these tests, and returns its status. */
async function statusOf({ restServer, login }: Way, method: string): Promise<number> {
  const authorization = `Basic ${btoa(`${login.user}:${login.password}`)}`
  // A change of the export ends its connections, and fetch would not repeat the request.
  const headers = { authorization, connection: 'close' }
  const body = method === 'POST' ? DATA : null
  const response = await fetch(restServer + FILE, { method, headers, body })
  await response.arrayBuffer()
  return response.status
}

it('keeps backups on a light node, and lets them be deleted only for a while', async () => {
  const { home, away, time, pair } = await openNetworks(['full', 'light'])
  await pair()
  await home.say(`${EXPORT} --node ${home.two.id}`)
  await expect(away.one.call('bridge.tunnel', STORE)).rejects.toThrow('is not imported')
  const way = (await time.during(away.one.call('bridge.tunnel', { ...STORE, accept: true }))) as Way
  const send = (method: string) => time.during(statusOf(way, method))
  expect([await send('POST'), await send('DELETE')]).toEqual([200, 403])
  expect(await home.say('bridge backups')).toMatch(new RegExp(`refused +${home.two.id}`))
  await home.say('bridge allow-deletion parents --for 30s')
  expect([await send('DELETE'), await send('POST')]).toEqual([200, 200])
  await time.pass(30_000)
  expect([await send('DELETE'), await send('GET')]).toEqual([403, 200])
  await time.during(home.two.kill())
  await time.until(() => expect(problemsOf(home.one)).toContain('takes no backups of parents'))
  expect(await home.say('bridge backups')).toContain('does not respond')
})

it('takes a directory only from its own machine, and makes no new one if it is gone', async () => {
  const { home, time, pair } = await openNetworks(['full', 'light'])
  const folder = join(await createFolder(), 'store')
  await pair()
  await expect(home.say(`${EXPORT} --dir ${folder} --node ${home.two.id}`)).rejects.toThrow(
    /another machine may not choose.*allowedDirectories/s,
  )
  expect(existsSync(folder)).toBe(false)
  expect(home.two.audit.map(({ event }) => event)).toContain('directory:refused')
  expect(await home.say(`${EXPORT} --dir ${folder}`)).toContain(folder)
  await rename(folder, `${folder}.unmounted`)
  await home.say('bridge export parents backups --size 20M')
  await time.until(() => expect(problemsOf(home.one)).toContain('takes no backups of parents'))
  expect(existsSync(folder)).toBe(false)
})

it('warns before a removal cuts off backups in either direction', async () => {
  const { home, away, time, pair } = await openNetworks()
  await pair()
  await home.say(EXPORT)
  away.guests.backupUrl = 'bridge:garden/backups'
  const remove = async (node: TestNode, name: string) =>
    (await time.during(node.run('bridge', 'remove', name))).stderr
  expect(await remove(away.one, 'garden')).toContain(
    'no longer make or restore its backups at bridge:garden/backups',
  )
  expect(await remove(home.one, 'parents')).toContain('warning: parents can no longer make')
  expect([await home.view(), await away.view()]).toEqual([undefined, undefined])
})

it('warns before a removal if it cannot tell whether the backups need the bridge', async () => {
  const { away, time, pair } = await openNetworks()
  await pair()
  away.guests.backupFailure = new Error('no majority')
  const { stderr } = await time.during(away.one.run('bridge', 'remove', 'garden'))
  expect(stderr).toMatch(/backups may depend on it, and cannot be checked: .*no majority/)
})

it('warns before the end of an import or an export cuts off backups, and only then', async () => {
  const { home, away, time, pair } = await openNetworks()
  await pair()
  await home.say(EXPORT)
  await home.say(`${EXPORT} --as spare`)
  for (const name of ['backups', 'spare'])
    await time.during(away.one.call('bridge.tunnel', { ...STORE, name, accept: true }))
  away.guests.backupUrl = 'bridge:garden/backups'
  const warningOf = async (node: TestNode, line: string) =>
    (await time.during(node.run('bridge', ...line.split(' ')))).stderr
  expect(await warningOf(away.one, 'unimport garden spare')).toBe('')
  expect(await warningOf(away.one, 'unimport garden backups')).toContain(
    'no longer make or restore its backups at bridge:garden/backups',
  )
  const warning = await warningOf(home.one, 'unexport parents spare')
  expect(warning.match(/in the store \w+/g)).toEqual(['in the store spare'])
})

it('gives the daemon the bridge by which a recovery has read the backups', async () => {
  const { home, away, time, invite } = await openNetworks()
  const tokenFile = join(await createFolder(), 'token')
  await writeFile(tokenFile, await invite(), { mode: 0o600 })
  await home.say(EXPORT)
  const { paths } = await away.one.contextWith([])
  await time.during(away.one.kill())
  const address = { ...STORE, kind: 'bridge', url: 'bridge:garden/backups' } as const
  const context = { signal: new AbortController().signal } as CommandContext
  const joined = await time.during(joinBridge(address, { paths, tokenFile }, context))
  expect(await time.during(statusOf(joined, 'POST'))).toBe(200)
  await joined.handOver()
  await joined[Symbol.asyncDispose]()
  await away.one.start()
  const way = (await time.until(() => away.one.call('bridge.tunnel', STORE))) as Way
  await time.until(async () => expect(await statusOf(way, 'GET')).toBe(200))
})
