/**
 * usage: project.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * The project `hub` has a service on the host's network and a DHCP server on a macvlan network, and
 * the VM `cache` has a card too. At the end, deploys remove the project's card and add it again.
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ENGINE_PORT } from '@mycelium/images'
import { deploy, lan, onLaptop, publicationOf } from '../../support/project-network-kit.ts'
import { finish, note, step } from '../../support/steps.ts'
import { ECHO_PORT, eventually, Household, inTime } from '../household.ts'

const [folder = ''] = process.argv.slice(3)
const DHCP_SERVER = '10.203.0.60'
const QUIET_SECONDS = 30
const SIZE = ['--memory', '512', '--survive', 'memory']
let [at] = lan.nodes

const home = new Household(folder, /--net=(\S+)/.exec(lan.laptop.prefix.join(' '))?.[1] ?? '')
// The printer would answer with either of the laptop's addresses.
await onLaptop('ip', 'address', 'delete', '10.204.0.4/24', 'dev', 'eth0')
await home.start()

const service = (command: readonly string[], more: object): object => ({
  ...{ image: 'mycelium-busybox:1', command, stop_signal: 'SIGKILL', restart: 'always' },
  volumes: ['./app:/app:ro', './app/passwd:/etc/passwd:ro', './app/group:/etc/group:ro'],
  tmpfs: ['/run'],
  ...more,
})
const write = (file: object): void =>
  writeFileSync(join(folder, 'hub/compose.yaml'), JSON.stringify(file))
const web = service(['sh', '/app/run', 'discovery', 'echo', '80'], {
  ports: ['80:80', '127.0.0.1:5432:80'],
})
const hub = service(['sh', '/app/device', 'hub'], { network_mode: 'host' })
const dhcp = service(['sh', '/app/dhcp'], {
  cap_add: ['NET_ADMIN'],
  networks: { lan: { ipv4_address: DHCP_SERVER } },
})
const macvlan = {
  driver: 'macvlan',
  driver_opts: { parent: 'enp3s0' },
  ipam: { config: [{ subnet: '10.203.0.0/24', gateway: '10.203.0.4' }] },
}

async function cardOf(name: string) {
  const { devices = [] } = await at.command('house.list', {})
  return devices.find(({ vm }) => vm === name) ?? assert.fail(`${name} has no card`)
}

write({ services: { web, hub, dhcp }, networks: { lan: macvlan } })
await assert.rejects(deploy(at, 'hub', ...SIZE), /give --lan-device/)
// A guest boots faster without a standby.
const { project } = await deploy(at, 'hub', ...SIZE, '--standbys', '0', '--lan-device').finally(
  async () => note(await at.type(['vm', 'console', 'hub']).catch(String)),
)
note(project.notes.join('\n'))

const addresses = await home.findHub().finally(async () => note(await at.type(['logs', 'hub'])))
const [ipv4] = addresses
await step('a container finds a device, and answers over both families', async () => {
  await home.isFoundBy((...words) =>
    at.type(['exec', 'hub', 'hub', 'sh', '-c', 'sh /app/run "$@"; true', 'sh', ...words]),
  )
  for (const host of addresses) await inTime(home.laptop.ask('echo', host, ECHO_PORT, 2_000_000))
  const said = await at.type(['ps', 'hub'])
  assert.match(said, new RegExp(`the device 02:.*, with ${ipv4}\\.`))
  assert.doesNotMatch(said, /may not use/)
})
await step('a container on macvlan serves DHCP', () => home.leaseFrom(DHCP_SERVER))
await step('published ports answer at the virtual IP, and the engine nowhere', async () => {
  await inTime(home.laptop.ask('echo', (await publicationOf(at, 'hub')).address, 80, 100_000))
  const found = await inTime(home.laptop.ask('accepts', ipv4, [ECHO_PORT, ENGINE_PORT, 5_432]))
  assert.deepEqual(found, [true, false, false])
  const byIpv6 = await inTime(home.laptop.ask('accepts', addresses[1], [ECHO_PORT, ENGINE_PORT]))
  assert.deepEqual(byIpv6, [true, false])
})
await step("it cannot claim a member's address or a virtual IP", async () => {
  for (const address of [lan.nodes[1].address, '10.203.0.249']) {
    const claim = `ip address add ${address}/32 dev eth0; arping -U -c 1 -I eth0 ${address}
      ip address del ${address}/32 dev eth0`
    await at.type(['exec', 'hub', 'dhcp', 'busybox', 'sh', '-c', claim])
    await eventually(async () => assert((await cardOf('hub')).notes.join().includes(`${address},`)))
  }
  const { mac } = await cardOf('hub')
  assert(!(await onLaptop('ip', 'neighbour', 'show', lan.nodes[1].address)).includes(mac))
})

await step('a VM gets an address from the router, and answers there', async () => {
  await at.type(['vm', 'create', 'cache', '--image', 'redis', '--standbys', '0', '--lan-device'])
  const reply = await eventually(async () => {
    const { address = assert.fail('it has no address') } = await cardOf('cache')
    return await inTime(home.laptop.ask('request', address, 6_379, 'PING\r\n'))
  }).finally(async () => note(await at.type(['vm', 'console', 'cache'])))
  assert.equal(reply, '+PONG\r\n')
  note(await at.type(['lan']))
  await at.type(['vm', 'stop', 'cache'])
})

await at.command('vm.protect', { name: 'hub', backups: 1 })
const { runner } = await lan.waitProtected('hub')
await step('background multicast causes at most one checkpoint a second', async () => {
  const count = async (): Promise<number> =>
    (await runner.command('vm.show', { name: 'hub' })).here?.checkpoints ?? assert.fail('no count')
  await home.laptop.ask('notify', QUIET_SECONDS)
  const before = await count()
  await home.laptop.ask('notify', QUIET_SECONDS)
  const taken = (await count()) - before
  note(`${taken} checkpoints in ${QUIET_SECONDS} s, with 20 packets a second`)
  assert(taken <= QUIET_SECONDS)
})

await step('its clients go on when the machine with the guest and its card fails', async () => {
  const { holder, standbys } = await cardOf('hub')
  const victim = lan.nodes.find(({ id }) => id === holder) ?? assert.fail('nobody holds the card')
  assert.equal(standbys.length, 1)
  if (victim !== runner) {
    await at.command('vm.migrate', { name: 'hub' })
    await eventually(async () => assert.equal((await lan.waitProtected('hub')).runner, victim))
  }
  at = lan.otherThan(victim)
  const waited = await home.watchDuring(addresses, () => victim.pullPlug(), 60_000)
  note(`the longest waits in ms: ${JSON.stringify(waited)}`)
  await home.findHub()
  await home.leaseFrom(DHCP_SERVER)
  await eventually(async () => {
    const { holder: now, address } = await cardOf('hub')
    assert.deepEqual([now, address], [at.id, ipv4])
  })
})

await lan.otherThan(at).restorePower()
await lan.waitProtected('hub')
await step('a deploy removes the card, and another adds it again', async () => {
  write({ services: { web } })
  await deploy(at, 'hub', '--standbys', '0', '--no-lan-device')
  await assert.rejects(cardOf('hub'), /has no card/)
  write({ services: { web, hub, dhcp }, networks: { lan: macvlan } })
  await deploy(at, 'hub', '--lan-device')
  assert.deepEqual(await home.findHub(), addresses)
  await home.leaseFrom(DHCP_SERVER)
})
finish()
