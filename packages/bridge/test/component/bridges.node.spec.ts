import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { TestNode } from '@mycelium/component/testing'
import { expect, it, onTestFinished } from 'vitest'
import type { BridgesDeps } from '../../src/component/context.ts'
import { BridgeStore } from '../../src/component/store.ts'
import { createFolder, dial, openNetworks, problemsOf } from './bridges-kit.ts'

async function fingerprintAt(node: TestNode): Promise<string | undefined> {
  const store = new BridgeStore(await node.contextWith<BridgesDeps>(['state']))
  await using _following = store.follow(() => {})
  return (await store.read({}))[0]?.link.fingerprint
}

it('pairs by a token that works once, and reports when the other side has left', async () => {
  const { home, away, time, invite } = await openNetworks()
  expect(await home.say('bridge')).toContain('There is no bridge')
  const [token, file] = [await invite(), join(await createFolder(), 'token')]
  await writeFile(file, token, { mode: 0o600 })
  expect(await home.say('bridge')).toContain('parents: invited')
  await expect(invite()).rejects.toThrow('add --replace')
  await expect(home.say(`bridge accept self --token-file ${file}`)).rejects.toThrow('this network')
  expect(await away.say(`bridge accept garden --token-file ${file}`)).toContain('garden: connected')
  await expect(away.say(`bridge accept again --token-file ${file}`)).rejects.toThrow('already')
  expect(home.one.audit.map(({ event }) => event)).toContain('bridge:paired')
  await away.say('bridge remove garden')
  await time.pass(10_000)
  expect(problemsOf(home.one)).toBe('')
  await time.until(() => expect(problemsOf(home.one)).toContain('the bridge parents is down'))
  await home.say('bridge remove parents')
  await time.until(() => expect(problemsOf(home.one)).toBe(''))
})

it('reports a token that has expired unused', async () => {
  const { home, time, invite } = await openNetworks()
  await invite('--ttl 30s')
  await time.until(() => expect(problemsOf(home.one)).toContain('its token has expired unused'))
  await invite('--replace')
  await time.until(() => expect(problemsOf(home.one)).toBe(''))
})

it('reports its port while another program has it', async () => {
  const { home, time, port, invite } = await openNetworks(['full', 'full'])
  const other = createServer().listen(port, '127.0.0.2')
  onTestFinished(() => void other.close())
  await once(other, 'listening')
  await invite()
  await time.until(() => expect(problemsOf(home.two)).toContain('does not listen for the bridge'))
  await expect(home.say(`bridge invite more --at 127.0.0.1:${port}`)).rejects.toThrow('has port')
  other.close()
  await time.until(() => expect(problemsOf(home.two)).toBe(''))
})

it.for(['kill', 'disconnect'] as const)(
  'a full node that joined later runs the bridge after a %s of its holder',
  async (failure) => {
    const { home, away, time, localPort, pair } = await openNetworks()
    await pair()
    await home.say('bridge export parents photos:80')
    await away.say(`bridge import garden photos --listen 127.0.0.1:${localPort}`)
    const late = await home.network.add('full')
    await time.pass(6_000)
    expect(await home.view(late)).toMatchObject({ holder: { node: home.one.id } })
    const before = dial(localPort)
    expect(await time.during(before.echo('a'))).toBe('a')
    await time.during(Promise.resolve(home.one[failure]()))
    const taken = { state: 'connected', holder: { node: late.id } }
    await time.until(async () => expect(await home.view(late)).toMatchObject(taken))
    expect(await time.until(() => dial(localPort).echo('b'))).toBe('b')
    await expect(time.during(before.echo('c'))).rejects.toThrow(/ended|ECONNRESET/)
  },
)

it('names a key that a revoked node knows, until both sides replace it', async () => {
  const { home, away, time, localPort, pair } = await openNetworks(
    ['full', 'full'],
    ['full', 'full'],
  )
  const token = await pair()
  await home.say('bridge export parents photos:80')
  await away.say(`bridge import garden photos --listen 127.0.0.1:${localPort}`)
  for (const { network, two } of [home, away]) await network.revoke(two, 'compromised')
  await home.say('bridge set parents --kind full')
  expect(await home.say('secrets list')).toContain('bridge-key/parents')
  expect(await away.say('secrets list')).toContain('bridge-key/garden')
  await time.until(() => expect(problemsOf(home.one)).toContain('bridge invite with --replace'))
  // The same token gives this side the same key.
  await time.during(away.one.call('bridge.accept', { name: 'garden', token, replace: true }))
  expect(await away.say('secrets list')).toContain('bridge-key/garden')
  const keys = () => time.during(Promise.all([home.one, away.one].map(fingerprintAt)))
  const before = await keys()
  await pair({ replace: true })
  expect(new Set([...before, ...(await keys())]).size).toBe(4)
  for (const { say } of [home, away]) expect(await say('secrets list')).not.toContain('bridge-key')
  expect(await time.until(() => dial(localPort).echo('a'))).toBe('a')
})
