/**
 * Tests a download between two real TCP stacks while its virtual IP moves between two gateways, of
 * which only the holder gets the data.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import type { Server, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { createGateway, createVmPort, openTap, withVirtualIps } from '../../src/index.ts'
import { ip, machine } from '../namespaces.ts'

const CHECKPOINT_MS = 20
const PART_BYTES = 6_000_000
const host = '192.0.2.240'
const link = { name: 'eth0', mac: '02:00:00:00:00:01', address: '192.0.2.1/24' }
const card = { mac: '52:54:00:00:00:02', address: '10.77.0.2/24' }
const vm = { vm: 'shop', mac: card.mac, addresses: ['10.77.0.2'] }
const macs = ['02:00:00:00:00:08', '02:00:00:00:00:09']

const [laptop, guest] = await Promise.all([machine(), machine()])
const tap = openTap({ name: 'guest' })
ip(
  process.pid,
  `link add eth0 address ${link.mac} type veth peer name eth0 netns ${laptop.pid}`,
  'link set eth0 up',
  `link set guest netns ${guest.pid}`,
)
ip(laptop.pid, 'address add 192.0.2.2/24 dev eth0', 'link set eth0 up')
ip(
  guest.pid,
  `link set guest address ${card.mac} up`,
  `address add ${card.address} dev guest`,
  `neighbour add 10.77.0.1 lladdr ${macs[0]} dev guest`,
  'route add default via 10.77.0.1 window 500000',
)

const folder = mkdtempSync(join(tmpdir(), 'mycelium-gateway-'))
process.once('exit', () => rmSync(folder, { recursive: true }))
async function channelsOf(local: string) {
  const channels = createUnixChannels({}, { local: local as NodeId, folder })
  await channels.start()
  return channels
}

async function startGateway(mac: string, index: number) {
  const segment = withVirtualIps({ send: () => {}, receive: () => {}, close: () => {} })
  segment.publish([{ protocol: 'tcp', address: host, port: 80, guest: { ...card, port: 80 } }])
  const channels = await channelsOf(`gateway${index}`)
  const gateway = createGateway({ channels, segment }, { vms: [vm], mac })
  await gateway.start()
  const lease = { validUntil: Infinity, lost: new AbortController().signal }
  return {
    hold: () =>
      segment.open({ link, address: host, mac: '02:00:00:00:00:f0', lease, wasHeld: true }),
    passed: () => gateway.stats(vm.vm).passed,
  }
}

const [one, other] = await Promise.all(macs.map(startGateway))
assert(one && other)
const gateways = ['gateway0', 'gateway1'] as NodeId[]
const port = createVmPort({ channels: await channelsOf('host') }, { vm: vm.vm, gateways })
await port.activate({ fencing: 1n })
port.receive((frames) => tap.send(frames))
tap.receive((frames) => port.send(frames.slice()), assert.ifError)
let checkpoint = 0
setInterval(() => {
  port.release(checkpoint++)
  port.capture()
}, CHECKPOINT_MS)

const response = randomBytes(3 * PART_BYTES)
const server = await guest.get<Server>({ kind: 'server', port: 80 })
server.on('connection', (socket) => socket.once('data', () => socket.end(response)))
let virtualIp = one.hold()
const socket = await laptop.get<Socket>({ kind: 'connection', host, port: 80 })
socket.write('request')
const moves = [
  () => {
    console.log('only the holder has got the data, and hands the address over')
    assert(other.passed() < one.passed() / 10, `${other.passed()} of ${one.passed()} frames`)
    virtualIp.close()
    virtualIp = other.hold()
  },
  () => {
    console.log('the holder falls silent, and frames are released before it has a successor')
    virtualIp.close()
    setTimeout(one.hold, 5 * CHECKPOINT_MS)
  },
]
let received = 0
for await (const bytes of socket as AsyncIterable<Buffer>) {
  assert(bytes.equals(response.subarray(received, (received += bytes.length))))
  if (received > response.length - moves.length * PART_BYTES) moves.shift()?.()
}
assert.equal(received, response.length)
process.exit(0)
