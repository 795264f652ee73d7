/**
 * usage: gateways.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Two real gateways carry the card of a guest, for which a namespace with the guest's own DHCP
 * client stands in. Their switch forwards a group only to the ports that have reported it.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { ENGINE_PORT } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { runCompiler } from '@mycelium/test-support/compiler'
import { root } from '@mycelium/test-support/system'
import { macOf } from '../../../components/lan/src/core/networked-vm.ts'
import { Place } from '../../../components/lan/test/reachability/place.ts'
import { someVm } from '../../../components/lan/test/some-vm.ts'
import { ECHO_PORT, eventually, Household, inTime, LAPTOP } from '../household.ts'

const folder = process.argv[3] ?? ''
const [GUEST, MAC] = ['10.77.0.2', '02:00:00:00:00:aa']
/** What the guest must not use: a virtual IP, and a member's addresses. */
const RESERVED = ['10.203.0.240', '10.203.0.9', 'fd00:203::9']
const GATEWAYS = ['gateway', 'other'] as NodeId[]
const VM = someVm({
  name: 'hub',
  network: { mac: macOf(GUEST), address: `${GUEST}/24`, router: '10.77.0.1' },
  lanMac: MAC,
  gateways: GATEWAYS,
  privatePorts: [ENGINE_PORT],
})

const heard = new Set<string>()
const [lan, guest, one, other] = [0, 1, 2, 3].map(() => new Place(heard))
assert(lan && guest && one && other)
const snooping = 'mcast_querier 1 mcast_query_response_interval 100 mcast_startup_query_count 1'
await lan.run(
  'ip link set lo up',
  `ip link add eth0 address 02:00:00:00:00:04 up type bridge ${snooping}`,
  `ip address add ${LAPTOP}/24 dev eth0`,
)
for (const [index, gateway] of [one, other].entries()) {
  await gateway.run(
    'ip link set lo up',
    `ip link add eth0 up type veth peer name port${index} netns ${lan.namespace}`,
    `ip address add 10.203.0.${index + 1}/24 dev eth0`,
  )
  await lan.run(`ip link set port${index} master eth0 up`)
  await gateway.ask('join', GATEWAYS[index] ?? '', join(folder, 'links'))
  await gateway.ask('serveVms', [VM], { publications: [] })
}
const home = new Household(folder, lan.namespace)
await home.start()
await eventually(() => one.ask('holdCard', VM, { epoch: 1n, reserved: RESERVED }))

await guest.ask('join', 'hub', join(folder, 'links'))
await guest.ask('plugIn', 'hub', { hasLanCard: true, gateways: GATEWAYS })
await guest.run(
  'ip link set lo up',
  `ip link set eth0 address ${macOf(GUEST)}`,
  `ip link set eth1 down address ${MAC}`,
  `ip address add ${GUEST}/24 dev eth0`,
  'ip route add default via 10.77.0.1',
)
const client = join(folder, 'join-lan')
const sources = [join(import.meta.dirname, 'join-lan.c'), join(root, 'packages/images/guest/lan.c')]
await runCompiler('gcc', ['-O1', '-fsanitize=undefined', ...sources, '-o', client])
await guest.run(`${client} hub ${GUEST} > /dev/null 2>&1`)
const inHub = home.startDevice('hub', guest)

console.log('it is found at its leased address, finds a device, and answers over both families')
const addresses = await home.findHub()
const [ipv4, ipv6] = addresses
assert.equal(await one.ask('cardStatus').then(({ address }) => address), ipv4)
await home.isFoundBy(inHub)
for (const host of addresses) await inTime(home.laptop.ask('echo', host, ECHO_PORT, 2_000_000))
await inTime(guest.ask('download', LAPTOP, await lan.ask('respond', { bytes: 1, after: 'data' })))

console.log('its own packets for the LAN leave by the card, and all others as before')
const routeOf = async (query: string): Promise<string> =>
  /dev (\w+)/.exec(await guest.run(`ip route get ${query}`))?.[1] ?? ''
await guest.run('ip link add docker0 up type bridge', 'ip address add 172.17.0.1/16 dev docker0')
await guest.run('sysctl net.ipv4.ip_forward=1')
for (const [query, card] of Object.entries({
  [LAPTOP]: 'eth1',
  '255.255.255.255': 'eth1',
  [`192.0.2.1 from ${ipv4}`]: 'eth1',
  [`172.17.0.2 from ${ipv4}`]: 'docker0',
  '192.0.2.1': 'eth0',
  [`${LAPTOP} from ${GUEST}`]: 'eth0',
  [`${LAPTOP} from 172.17.0.2 iif docker0`]: 'eth0',
}))
  assert.equal(await routeOf(query), card, query)

console.log("its engine is closed, and its holder's machine reaches its other ports")
await guest.ask('listen', [ENGINE_PORT])
for (const host of addresses) {
  const ports = [ECHO_PORT, ENGINE_PORT]
  assert.deepEqual(await inTime(home.laptop.ask('accepts', host, ports)), [true, false])
}
const port = await guest.ask('respond', { bytes: 200_000, after: 'data' })
assert.deepEqual(await inTime(one.ask('download', ipv4, port)), { bytes: 200_000, isIntact: true })

console.log('it serves DHCP')
const server = spawn('nsenter', [`--net=${guest.namespace}`, 'sh', join(home.app, 'dhcp')])
await home.leaseFrom(ipv4)
server.kill()

console.log('it can take a free address, but no reserved one')
for (const address of [...RESERVED, '10.203.0.50', 'fd00:203::50']) {
  await guest.run(`ip address add ${address} dev eth1 ${address.includes(':') ? 'nodad' : ''}`)
  const echoed = home.laptop.ask('echo', address, ECHO_PORT, 1)
  if (!RESERVED.includes(address)) await inTime(echoed)
  else {
    await assert.rejects(inTime(echoed), /EHOSTUNREACH/)
    assert.equal((await one.ask('cardStatus')).refused, address.replace('::', ':0:0:0:0:0:'))
  }
  await guest.run(`ip address delete ${address}/${address.includes(':') ? 128 : 32} dev eth1`)
}

console.log('its output waits for its checkpoint')
await guest.ask('stepPort', 'hold')
const token = 'held'
await lan.ask('listen', [9_000])
await guest.ask('probe', [{ protocol: 'udp', host: LAPTOP, port: 9_000, token }])
await eventually(async () => {
  await guest.ask('stepPort', 'capture')
  assert((await one.ask('heldFrames', 'hub')) > 0)
})
await lan.ask('probe', [{ protocol: 'udp', host: LAPTOP, port: 9_000, token: 'later' }])
await eventually(async () => assert(heard.has('later')))
assert(!heard.has(token))
await guest.ask('stepPort', 'open')
await eventually(async () => assert(heard.has(token)))

console.log('a holder gives way to a newer one, and connections of both families go on')
const hold = (gateway: Place, epoch: bigint) => gateway.ask('holdCard', VM, { epoch, reserved: [] })
console.log(await home.watchDuring(addresses, () => hold(other, 2n), 6_000))
await eventually(async () => assert((await one.ask('cardStatus')).isClosed))

console.log('the same after a pulled plug, when the switch knows no group at the new port')
await lan.run('ip link set port0 down', 'ip link set port0 up')
const pullPlug = async (): Promise<void> => {
  await lan.run('ip link set port1 down')
  await other.end('kill')
  await eventually(() => hold(one, 3n))
}
console.log(await home.watchDuring([ipv4, ipv6], pullPlug, 6_000))

console.log('it renews its lease')
const requests = (): number => home.router.log().split(`DHCPACK(eth0) ${ipv4}`).length - 1
await eventually(async () => assert(requests() > 1))
assert.equal(await routeOf(LAPTOP), 'eth1')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
