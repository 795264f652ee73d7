/** No full node is a gateway here, so WireGuard never starts. */
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestNode, TestNodeType } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, it, onTestFinished } from 'vitest'
import type { Context } from '../../src/component/context.ts'
import { SIGHTINGS } from '../../src/component/peer-rpc.ts'
import { SERVER_KEY } from '../../src/component/secret.ts'
import { createStore } from '../../src/component/store.ts'
import { VPN_KEY } from '../../src/constants.ts'
import { createKeyPair } from '../../src/key-pair.ts'
import { createVpnNetwork, VPN_ADDRESS } from './vpn-kit.ts'

const ENABLE = 'vpn enable --endpoint home.example.test'

async function openVpn(nodes: readonly TestNodeType[] = ['full', 'full']) {
  const clock = createVirtualClock({ startUnixMs: Date.now() })
  const time = new VirtualTime(clock)
  const opened = await createVpnNetwork(clock, nodes)
  const { network, site, one } = opened
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  // The gateways announce their subnet.
  await time.pass(1_000)
  // Without a holder, `vpn enable` would wait for a minute.
  site.holder = one.id
  const say = async (line: string, node = one): Promise<string> =>
    (await time.during(node.run(...line.split(' ')))).stdout
  const addPerson = (name: string, ...grants: string[]) =>
    time.during(one.call('person.add', { name, grants }))
  const addDevice = async (person: string, device: string, { publicKey } = createKeyPair()) => {
    const added = await time.during(one.call('vpn.add', { person, device, publicKey }))
    return { publicKey, address: (added as { address: string }).address }
  }
  return { ...opened, clock, time, say, addPerson, addDevice }
}

async function privateKeyAt(node: TestNode): Promise<string> {
  const context = await node.contextWith<Context>(['state'])
  const record = await createStore(context).read(VPN_KEY, {})
  return SERVER_KEY.open(context, record!.value).toString('base64')
}

it('refuses a VPN that could not work, and stays disabled', async () => {
  const { site, say, addDevice } = await openVpn(['full'])
  await expect(say('vpn enable --endpoint a/b')).rejects.toThrow('must be a DNS name')
  await expect(say(`${ENABLE} --subnet 198.51.100.0/24`)).rejects.toThrow('a private /24')
  await expect(say(`${ENABLE} --subnet 10.77.0.0/24`)).rejects.toThrow('overlaps 10.77.0.0/24')
  site.range = 'own'
  await expect(say(ENABLE)).rejects.toThrow('needs an address on the LAN')
  await expect(addDevice('ann', 'phone')).rejects.toThrow('the VPN is disabled')
  expect(await say('vpn')).toContain('The VPN is disabled')
})

it('gives a device its configuration, and a new address after a removal', async () => {
  const { two, say, addPerson, addDevice } = await openVpn()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-vpn-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const file = join(folder, 'phone.conf')
  expect(await say(ENABLE)).toContain(`forward UDP port 51820 to ${VPN_ADDRESS}:51820`)
  await addPerson('ann', 'default=use')
  await say(`vpn add ann phone --file ${file}`)
  const config = await readFile(file, 'utf8')
  expect(config).toContain('Endpoint = home.example.test:51820')
  expect(config).toMatch(/AllowedIPs = .*10\.77\.0\.0\/24/)
  expect((await stat(file)).mode & 0o077).toBe(0)
  await expect(say('vpn add ann phone')).rejects.toThrow('ann has a device phone')
  const keys = createKeyPair()
  const { address } = await addDevice('ann', 'laptop', keys)
  await expect(addDevice('ann', 'tablet', keys)).rejects.toThrow('that key is in use')
  await say('vpn remove ann laptop', two)
  await expect(say('vpn remove ann laptop')).rejects.toThrow('ann has no device laptop')
  expect(await say('vpn add ann tablet')).toContain('Scan this code')
  const list = await say('vpn list', two)
  expect(list).toMatch(/ann +phone.*\nann +tablet/)
  expect(list).not.toContain(`${address} `)
})

it("opens a gateway's guests by the grants of a person, until the person is removed", async () => {
  const { site, one, two, time, say, addPerson, addDevice } = await openVpn(['full', 'light'])
  site.gateways.add(two.id)
  await say(ENABLE)
  await one.call('namespace.create', { name: 'shop' })
  await addPerson('ann', 'default=use')
  await addPerson('bob', 'shop=use')
  const [ann, bob] = [await addDevice('ann', 'phone'), await addDevice('bob', 'phone')]
  const clients = () => site.tunnels.get(two.id)?.targets.map((target) => target.clients)
  await time.until(() => expect(clients()).toEqual([[ann.address], [bob.address]]))
  await time.during(one.call('person.remove', { name: 'bob' }))
  await time.pass(1_000)
  expect(clients()).toEqual([[ann.address], []])
  await expect(say('vpn disable')).rejects.toThrow('add --remove-devices')
  await say('vpn disable --remove-devices')
  await time.pass(1_000)
  expect([clients(), site.releaseCount]).toEqual([undefined, 1])
})

it('shares the key with a later full node, and names it until the VPN is made anew', async () => {
  const { network, one, two, time, say } = await openVpn(['full', 'light'])
  await say(ENABLE)
  const [key, late] = [await privateKeyAt(one), await network.add('full')]
  await time.until(async () => expect(await privateKeyAt(late)).toBe(key))
  await expect(privateKeyAt(two)).rejects.toMatchObject({ code: 'ERR_NODE_NOT_READY' })
  await network.revoke(late, 'compromised')
  await say('vpn enable --endpoint other.example.test')
  expect(await say('secrets list')).toContain('vpn-key')
  const known = () => one.problems().filter(({ message }) => message.includes('key of the VPN'))
  await time.until(() => expect(known()[0]?.fix).toContain('vpn disable --remove-devices'))
  await say('vpn disable --remove-devices')
  await say(ENABLE)
  expect(await privateKeyAt(one)).not.toBe(key)
  expect(await say('secrets list')).not.toContain('vpn-key')
  await time.until(() => expect(known()).toEqual([]))
})

it('warns of a VPN without a holder, but not during a takeover', async () => {
  const { site, one, time, say } = await openVpn(['full'])
  await say(ENABLE)
  site.holder = undefined
  await time.pass(10_000)
  expect(one.problems()).toEqual([])
  await time.pass(10_000)
  expect(one.problems()).toMatchObject([{ message: expect.stringContaining('does not work') }])
  expect(await say('vpn')).toContain('The VPN does not work now: no full node can hold it')
})

it('passes sightings to a restarted node, and takes them only from full nodes', async () => {
  const { network, one, two, contexts, clock, time, say, addPerson, addDevice } = await openVpn()
  const light = await network.add('light')
  await say(ENABLE)
  await addPerson('ann', 'default=use')
  const { publicKey } = await addDevice('ann', 'phone')
  const report = async (node: TestNode, endpoint: string, sequence: number): Promise<void> => {
    const handshakeAtMs = Math.floor(clock.unixMs())
    SIGHTINGS.send(contexts.get(node.id)!, [{ publicKey, endpoint, handshakeAtMs, sequence }])
    await time.pass(1_000)
  }
  await time.pass(1_000)
  await report(two, '192.0.2.7:4000', 1)
  await report(light, '192.0.2.8:4000', 2)
  await time.during(two.kill())
  await two.start()
  await time.until(async () => expect(await say('vpn', two)).toContain('192.0.2.7:4000'))
  expect(await say('vpn', one)).toContain('192.0.2.7:4000')
})
