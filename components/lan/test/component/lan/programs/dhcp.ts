/**
 * usage: dhcp.ts FOLDER, as the first process of new PID and network namespaces
 *
 * Two gateways, each with its own interface here, compete for one virtual IP. A second namespace
 * has their switch and dnsmasq. It prints its steps, and fails if a guarantee is violated.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { withVirtualIps } from '@mycelium/gateway'
import type { Clock, NodeId } from '@mycelium/interface'
import { createSystemRandom, createUptimeClock } from '@mycelium/interface/system'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { startDnsmasq } from '@mycelium/test-support/dnsmasq'
import { leaseNameOf, statusCodec } from '../../../../src/component/lan/gateway-state.ts'
import { ResponderSockets } from '../../../../src/component/lan/responder-sockets.ts'
import { SlotAddresses } from '../../../../src/component/lan/slot-addresses.ts'
import { VirtualIpLease } from '../../../../src/component/lan/virtual-ip-lease.ts'

const [folder = ''] = process.argv.slice(2)
const slot = 'dhcp/photos'
const name = leaseNameOf(slot)
const WAIT_MS_MAX = 100_000

const router = spawn('unshare', ['--net', 'cat'])
router.stdin.write('\n')
await once(router.stdout, 'data')
const prefix = ['nsenter', `--net=/proc/${router.pid}/ns/net`]

function ip(where: readonly string[], ...lines: string[]): void {
  const [program, ...args] = [...where, 'ip', '-batch', '-']
  execFileSync(program, args, { input: lines.join('\n') })
}

ip(prefix, 'link add eth0 up type bridge', 'address add 10.0.0.1/24 dev eth0')
// A printer uses the first address that dnsmasq hands out.
ip(prefix, 'link add printer up type veth peer name port1', 'link set port1 master eth0 up')
ip(prefix, 'address add 10.0.0.100/32 dev printer')
for (const number of [2, 3]) {
  const peer = `peer name port${number} netns ${router.pid}`
  ip([], `link add eth${number} address 02:00:00:00:00:0${number} up type veth ${peer}`)
  ip([], `address add 10.0.0.${number}/24 dev eth${number}`)
  ip(prefix, `link set port${number} master eth0 up`)
}
const options = ['--dhcp-sequential-ip', '--dhcp-option=option:T1,3']
const serve = (first: string) =>
  startDnsmasq({ prefix, folder, range: [first, '10.0.0.200'], options })

const server = createLeaseServer({}, { folder: join(folder, 'leases') })
await server.start()
const { socketPath } = server
const reader = createLeaseClient({}, { self: 'reader' as NodeId, socketPath })
await reader.ready()

/** The gateways' clock can be set ahead, which shortens the waits of the protocol. */
const ahead = { monotonicMs: 0, unixMs: 0 }
const real = createUptimeClock()
const clock: Clock = {
  now: () => real.now() + ahead.monotonicMs,
  unixMs: () => real.unixMs() + ahead.monotonicMs + ahead.unixMs,
  schedule: (at, callback) => real.schedule(at - ahead.monotonicMs, callback),
}
const assigned: string[] = []
/** What a gateway that never holds the address knows of it. */
const followed = new SlotAddresses({ clock: real, leases: reader, logger: { log: () => {} } })
followed.follow([slot])

/** Reports the state of the holder's machine to the gateway that waits. */
let report: ((isDown: boolean) => void) | undefined
const machines = {
  watch: (_: NodeId, changed: (isDown: boolean) => void): Disposable => {
    report = changed
    return { [Symbol.dispose]: () => (report = undefined) }
  },
}

async function gateway(number: number): Promise<VirtualIpLease> {
  const self = `gateway-${number}` as NodeId
  const leases = createLeaseClient({ clock }, { self, socketPath })
  await leases.ready()
  const segment = { send: () => {}, receive: () => {}, close: () => {} }
  const mac = `02:00:00:00:00:0${number}`
  const link = { name: `eth${number}`, mac, address: `10.0.0.${number}/24` }
  return new VirtualIpLease(
    {
      ...{ clock, leases, random: createSystemRandom(), logger: { log: () => {} } },
      ...{ network: 'test', ttlMs: () => 60_000, virtualIps: withVirtualIps(segment, { clock }) },
      ...{ self, machines, reaches: () => true, mdns: new ResponderSockets({ log: () => {} }) },
      assigned: (address) => void assigned.push(address),
    },
    { slot, link, whyPorts: undefined, isOwn: false },
    { planAt: 1, names: new Map(), relays: [] },
  )
}

async function read() {
  const { holder, record } = await reader.read(name)
  return { holder, ...statusCodec.decode(record, name) }
}

async function until(isSo: (state: Awaited<ReturnType<typeof read>>) => unknown): Promise<void> {
  const signal = AbortSignal.timeout(WAIT_MS_MAX)
  for (let state = await read(); !isSo(state); state = await read()) {
    assert(!signal.aborted, `${String(isSo)}: ${JSON.stringify(state)}\n${dnsmasq.log()}`)
    await setTimeout(50)
  }
}

const held = (number: number, wanted: string): Promise<void> =>
  until(
    ({ holder, address }) =>
      holder === `gateway-${number}` && address === wanted && followed.get(slot) === wanted,
  )
const isListed = (wanted: string): boolean =>
  dnsmasq.leases().some(({ address, hostName }) => address === wanted && hostName === 'photos')

console.log('declines an address that is in use, and gets another under its name')
let dnsmasq = await serve('10.0.0.100')
let first = await gateway(2)
await until(() => dnsmasq.log().includes('DHCPDECLINE(eth0) 10.0.0.100'))
ahead.monotonicMs += 10_000
await held(2, '10.0.0.101')
await until(() => isListed('10.0.0.101'))

console.log('passes the address on while the server is down')
const second = await gateway(3)
await dnsmasq.stop()
await first.stop('handed over')
await held(3, '10.0.0.101')
const [before] = dnsmasq.leases()
ahead.monotonicMs += 20_000
await until(({ address, dhcp }) => address === '10.0.0.101' && dhcp?.unansweredOn === 'eth3')

console.log('renews it as the same client when the server is back')
dnsmasq = await serve('10.0.0.100')
ahead.monotonicMs += 9_000
await until(({ dhcp }) => dhcp?.unansweredOn === undefined)
const confirmedAt = (await read()).dhcp?.lease?.startedAt ?? assert.fail('no lease')
await until(({ dhcp }) => (dhcp?.lease?.startedAt ?? 0) > confirmedAt)
await until(() => dnsmasq.leases().some((one) => one.endsAtSeconds > (before?.endsAtSeconds ?? 0)))
assert.doesNotMatch(dnsmasq.log(), /DHCPDISCOVER/)

console.log('does not use a lease that ended while no gateway ran')
await dnsmasq.stop()
await second.stop('handed over')
ahead.unixMs += 3_600_000
assigned.length = 0
first = await gateway(2)
await until(({ holder, planAt }) => holder === 'gateway-2' && planAt === 1)
assert.deepEqual(assigned, [])
dnsmasq = await serve('10.0.0.100')
ahead.monotonicMs += 5_000
await held(2, '10.0.0.101')

console.log('moves to another address when the server refuses its own')
await dnsmasq.stop()
dnsmasq = await serve('10.0.0.200')
await held(2, '10.0.0.200')
assert.deepEqual(assigned, ['10.0.0.101', '10.0.0.200'])
await until(() => isListed('10.0.0.200'))

console.log('is seized with its DHCP lease when the holder seems down, and needs no probes')
const third = await gateway(3)
await until(() => report)
for await (const { holder, record } of reader.watch(name)) {
  if (holder === 'gateway-2') report?.(true)
  const { planAt, address } = statusCodec.decode(record, name) ?? {}
  if (holder !== 'gateway-3' || planAt !== 1) continue
  assert.equal(address, '10.0.0.200')
  break
}
await third.stop('handed over')
await held(2, '10.0.0.200')

console.log('releases the address when it is unpublished')
await first.stop('unpublished')
await until(() => dnsmasq.log().includes('DHCPRELEASE') && !isListed('10.0.0.200'))
await until(({ dhcp }) => dhcp === undefined)
await followed[Symbol.asyncDispose]()
assert.equal(followed.get(slot), undefined)
console.log('done')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
