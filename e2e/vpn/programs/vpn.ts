/**
 * usage: vpn.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Tests the VPN of three gateways behind a router that forwards a port. The long form adds a
 * project, DHCP and more failures. It prints its steps, and fails if a guarantee is violated.
 */
import assert from 'node:assert/strict'
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { askCommand, type ResultOf } from '@mycelium/component'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { startDnsmasq } from '@mycelium/test-support/dnsmasq'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import type { VPN_COMMANDS } from '@mycelium/vpn/component'
import { ROUTER, shell, VpnDevice } from '../../support/vpn-device.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(800_000)
const [STATIC, LEASED, NAME_SERVER] = ['10.203.0.249', '10.203.0.100', '10.76.0.1']
const REDIS = 6_379
const endpoint = `${ROUTER}:4500`

const { places } = await createWire(4, signal)
const [machines, router = assert.fail('no router')] = [places.slice(0, 3), places[3]]
assert(router.signalAll, 'there are no network namespaces')
mkdirSync(join(folder, 'no-config'))
writeFileSync(join(folder, 'no-config/config.yaml'), JSON.stringify({ vms: IS_LONG_FORM }))
const nodes = machines.map((place, at) => {
  const args = ['--gateway', `10.77.0.10${at}/24`]
  return new DrillNode({ name: `n${at}`, place, folder, signal, args })
})
const formation = new Formation({ signal, progress: console.log }, { nodes, slack: 2 })
let living = nodes
const anyNode = (): DrillNode => living[0] ?? assert.fail('no node runs')
const vpn = (...words: string[]) => anyNode().type(['vpn', ...words])
const ask = (name: string, input = {}, { socket } = anyNode()) =>
  askCommand(socket, name, input, { signal })
const list = async (node?: DrillNode) =>
  (await ask('vpn.list', {}, node)) as ResultOf<(typeof VPN_COMMANDS)['vpn.list']>

async function until(what: string, read: () => unknown, wanted: unknown = true): Promise<void> {
  const ms = await formation.wait(async () => {
    const found = await Promise.resolve(read()).catch(String)
    return found === wanted ? undefined : String(found)
  }, what)
  console.log(`${Math.round(process.uptime())} s: ${what} after ${ms} ms`)
}

/** The gateway refuses a closed port, but only through a tunnel that works. */
const untilAnswered = (device: VpnDevice, host = NAME_SERVER, port = 80) =>
  until(`a refusal by ${host}:${port}`, () => device.knock(host, port), 'ECONNREFUSED')
const untilSilent = (device: VpnDevice) =>
  until('no answer', () => device.knock(NAME_SERVER, 80), 'silent')
const setUp = (): string[] =>
  machines.map((at) =>
    shell(at, 'ip -4 address; ip route; ip rule; ip -brief link; nft list ruleset'),
  )

/** Returns the ids of the processes that belong to WireGuard servers, by how their lines begin. */
function servers(start = ''): string[] {
  return globSync('[0-9]*', { cwd: '/proc' }).filter((pid) => {
    try {
      const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
      return line.startsWith(start) && line.includes('/run/wireguard-go')
    } catch {
      return false // The process has ended.
    }
  })
}

function forwardTo(address: string): void {
  const chain = `type nat hook prerouting priority -100; udp dport 4500 dnat to ${address}:51820;`
  shell(router, `nft 'flush ruleset; table ip home { chain forwarded { ${chain} }; }'`)
}

/** Adds a device, and returns its configuration. */
async function addDevice(name: string): Promise<string> {
  const file = join(folder, `${name}.conf`)
  await vpn('add', 'ann', name, '--file', file)
  assert.equal(statSync(file).mode & 0o777, 0o600)
  return readFileSync(file, 'utf8')
}

/** Returns the holder, once all nodes know where the first device is. */
async function settledHolder(): Promise<DrillNode> {
  await formation.waitVoters()
  for (const node of living)
    await until('a sighting and a holder', async () => {
      const { devices, server } = await list(node)
      return devices[0]?.endpoint !== undefined && server?.holder !== undefined
    })
  const { server } = await list()
  const holder = nodes.find(({ id }) => id === server?.holder) ?? assert.fail('no holder')
  living = nodes.filter((node) => node !== holder)
  return holder
}

async function restore(node: DrillNode): Promise<void> {
  await node.restorePower()
  living = nodes
  await formation.waitVoters()
}

shell(
  router,
  `ip link add wan up type bridge; ip address add ${ROUTER}/24 dev wan`,
  'echo 1 > /proc/sys/net/ipv4/ip_forward',
)
for (const at of machines) shell(at, `ip route replace default via ${router.address}`)
await formation.gather()
await ask('namespace.create', { name: 'shop' })
await ask('person.add', { name: 'ann', grants: ['shop=use'] })

if (IS_LONG_FORM) {
  console.log('gets its address by DHCP, reports its loss, and returns it')
  const dnsmasq = await startDnsmasq({ prefix: router.prefix, folder, range: [LEASED, LEASED] })
  await ask('house.range', { range: 'dhcp' })
  assert.match(await vpn('enable', '--endpoint', endpoint), /to 10.203.0.100:51820/)
  assert.equal((await anyNode().command('house.list', {})).vpnAddress, LEASED)
  forwardTo(LEASED)
  await untilAnswered(await VpnDevice.start(router, await addDevice('watch'), 2))
  await vpn('disable', '--remove-devices')
  await until('the release', () => dnsmasq.leases().length, 0)
  await vpn('enable', '--endpoint', endpoint)
  await ask('house.range', { range: 'none' })
  await until('a warning', async () =>
    /the VPN does not work: no addr/.test(await anyNode().type(['status'])),
  )
  await vpn('disable')
}
forwardTo(STATIC)

console.log('refuses what cannot work')
const stray = { person: 'ann', device: 'stray', publicKey: `${'A'.repeat(43)}=` }
await assert.rejects(ask('vpn.add', stray), /disabled/)
await assert.rejects(ask('vpn.enable', { endpoint }), /needs an address on the LAN/)
await ask('house.range', { range: '10.203.0.247-249' })
await assert.rejects(ask('vpn.enable', { endpoint: 'https://a.test' }), /must be a DNS name/)
await assert.rejects(ask('vpn.enable', { endpoint, subnet: '10.0.0.0/8' }), /private \/24/)
await assert.rejects(ask('vpn.enable', { endpoint, subnet: '10.203.0.0/24' }), /overlaps/)
assert.match(await vpn('enable', '--endpoint', endpoint), /UDP port 4500 to 10.203.0.249:51820/)
await assert.rejects(ask('vpn.enable', { endpoint, subnet: '10.9.0.0/24' }), /disable it first/)
await assert.rejects(ask('vpn.add', { ...stray, person: 'bob' }), /no person bob/)
await assert.rejects(ask('vpn.remove', { person: 'ann', device: 'stray' }), /has no device/)

const configs = [await addDevice('phone'), await addDevice('laptop')] as const
assert.match(await vpn('add', 'ann', 'tablet'), /█▀▀▀▀▀█/)
await assert.rejects(ask('vpn.add', { ...stray, device: 'phone' }), /has a device phone/)
await assert.rejects(ask('vpn.disable'), /--remove-devices/)
const phone = await VpnDevice.start(router, configs[0], 0)
// Some people route everything into the tunnel.
const laptop = await VpnDevice.start(router, configs[1].replace(/(?<=IPs = ).*/, '0.0.0.0/0'), 1)
await untilAnswered(phone)
assert.equal(await phone.resolve('absent.drill.internal', NAME_SERVER), 'ENOTFOUND')
await phone.run('net.createServer().listen(80, console.log)').next()
await untilAnswered(laptop, phone.address)
await untilAnswered(laptop, anyNode().address, 7_750)
assert((await anyNode().command('house.list', {})).subnets?.includes('10.76.0.0/24'))
assert.match(await anyNode().type(['lan']), /^The VPN has 10.203.0.249$/m)

// This daemon has run all commands so far, and would report no coverage if it were killed below.
console.log('goes on after the restart of a daemon')
await anyNode().stopDaemon()
await restore(anyNode())
await untilAnswered(phone)

console.log('a new holder calls an idle device, and the killed one leaves nothing')
const killed = await settledHolder()
assert.match(await vpn(), /through .*\nann +phone +10.76.0.2 +\d+ \w+ ago +198.51.100.10:\d+/s)
await until('one server', () => servers('/run').length, 1)
const [processes, handshake] = [servers(), await phone.lastHandshake()]
assert.match(
  readFileSync(`/proc/${servers('/run')[0]}/status`, 'utf8'),
  /Uid:\t65534.*CapEff:\t0+1000\n/s,
)
await killed.killDaemon()
await until('a new handshake', async () => (await phone.lastHandshake()) !== handshake)
await untilAnswered(phone)
await until('no old process', () => servers().some((pid) => processes.includes(pid)), false)
assert.doesNotMatch(setUp()[nodes.indexOf(killed)] ?? '', /mycelium|10\.76\.|\.249|iif|table/)

console.log('replaces a WireGuard that has died')
await until('one server', () => servers('/run').length, 1)
process.kill(Number(servers('/run')[0]), 'SIGKILL')
await untilAnswered(phone)

console.log('cuts off a removed device')
await untilAnswered(laptop)
await vpn('remove', 'ann', 'laptop')
await untilSilent(laptop)
assert.match(await addDevice('desktop'), /^Address = 10\.76\.0\.5\b/m)

if (IS_LONG_FORM) {
  await restore(killed)
  console.log('reaches a confined guest by its names, from its own address')
  mkdirSync(join(folder, 'cache'))
  const file = join(folder, 'cache/compose.yaml')
  writeFileSync(
    file,
    JSON.stringify({
      name: 'cache',
      services: {
        redis: {
          image: 'mycelium-redis:1',
          ports: [`${REDIS}:${REDIS}`, `443:${REDIS}`, `127.0.0.1:7000:${REDIS}`],
        },
      },
    }),
  )
  const { archivePath } = await prepareContainerArchive('redis')
  const options = '--namespace shop --cpus 1 --standbys 0 --ttl 60000'.split(' ')
  await anyNode().type(['deploy', '-f', file, '--archive', archivePath, ...options], '', 600_000)
  const { vm } = await anyNode().command('vm.show', { name: 'cache' })
  const [guest = ''] = vm.address?.split('/') ?? []
  await untilAnswered(phone, guest, 7_000)
  await assert.rejects(
    ask('house.publish', { vm: 'cache', ports: [`${STATIC}:1:2`] }),
    /the VPN has/,
  )
  await ask('house.publish', { vm: 'cache', ports: [`${REDIS}`] })
  await untilAnswered(phone, guest, 443)
  await ask('house.route', { vm: 'cache', names: ['cache.example.test'], isPublic: false })
  await until('the port of its HTTPS name', () => phone.knock(guest, 443), 'open')
  const names = ['cache.drill.internal', 'cache.example.test', 'cache.drill.local']
  for (const name of names) await until(name, () => phone.resolve(name, NAME_SERVER), guest)
  const redis = phone.run(
    `process.stdin.pipe(net.connect(${REDIS}, '${guest}')).pipe(process.stdout)`,
  )
  const bulk = (line: string) => redis.ask(line).then(redis.next)
  assert.match(await bulk('CLIENT INFO'), / addr=10.76.0.2:/)
  await redis.next()
  assert((await bulk(`ECHO ${'x'.repeat(60_000)}`)) === 'x'.repeat(60_000))

  let count = 0
  const goesOn = async (what: string, fail: () => unknown): Promise<void> => {
    const start = performance.now()
    await fail()
    const late = setTimeout(30_000, `${what}: no answer in three times the promised 10 s`)
    assert.equal(await Promise.race([redis.ask('INCR count'), late]), `:${++count}`)
    const ms = Math.round(performance.now() - start)
    console.log(`${what}: the connection went on after ${ms} ms`)
  }
  const failHolder = async (failure: 'killDaemon' | 'pullPlug' | 'stopDaemon'): Promise<void> => {
    const holder = await settledHolder()
    await goesOn(`${failure} of ${holder.name}`, () => holder[failure]())
    await restore(holder)
  }
  const leaveHost = async (): Promise<void> => {
    if ((await list()).server?.holder === vm.node) await failHolder('killDaemon')
  }
  // The guest has no standby, so its own machine must keep its power.
  await leaveHost()
  for (const failure of ['pullPlug', 'killDaemon', 'stopDaemon'] as const) await failHolder(failure)
  await leaveHost()
  await until('one server', () => servers('/run').length, 1)
  await goesOn('killed WireGuard', () => process.kill(Number(servers('/run')[0]), 'SIGKILL'))

  console.log('leaves a holder that does not reach the guest')
  await leaveHost()
  const cutOff = await settledHolder()
  const host = nodes.find(({ id }) => id === vm.node) ?? assert.fail('no host')
  await goesOn('cut off', () => cutOff.setReaching(host, false))
  await cutOff.setReaching(host, true)

  console.log('follows the grants')
  await ask('person.set', { name: 'ann', grants: ['network=admin', 'default=admin'] })
  await untilAnswered(phone, guest, REDIS)
  for (const name of names) assert.equal(await phone.resolve(name, NAME_SERVER), 'ENOTFOUND')
}

console.log('removes the devices with their person')
await ask('person.remove', { name: 'ann' })
await untilSilent(phone)
await ask('person.add', { name: 'ann', grants: ['shop=use'] })
assert.deepEqual((await list()).devices, [])
await vpn('disable')
assert.match(await vpn(), /is disabled/)
await until('no server', () => servers().length, 0)

// A daemon that is killed reports no coverage.
await Promise.all(nodes.map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
