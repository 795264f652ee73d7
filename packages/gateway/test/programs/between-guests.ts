/**
 * Tests the path from one guest to the LAN address of another, which leads through passt, this
 * machine's TCP and a virtual IP. Each guest is a network namespace.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import type { Server, Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { isTo, parseMac } from '../../src/core/ethernet.ts'
import { batchOf, framesIn } from '../../src/core/frame-batch.ts'
import { readPacket, TCP } from '../../src/core/packet.ts'
import { FIN, readSegment } from '../../src/core/tcp-segment.ts'
import {
  openPasst,
  openTap,
  withEgress,
  withHairpin,
  withProxyArp,
  withVirtualIps,
} from '../../src/index.ts'
import { ip, machine, until } from '../namespaces.ts'

/** How long a guest's output waits, as it does for the checkpoint of a standby. */
const CHECKPOINT_MS = 25
const shared = '192.0.2.240'
const gateway = { mac: '02:00:00:00:00:09', address: '10.77.0.1/24' }
const link = { name: 'eth0', mac: '02:00:00:00:00:01', address: '192.0.2.1/24' }
const otherGateway = { name: 'cable', mac: '02:00:00:00:00:02', address: '192.0.2.2/24' }

ip(
  process.pid,
  `link add eth0 address ${link.mac} type veth peer name cable address ${otherGateway.mac}`,
  `address add ${link.address} dev eth0`,
  ...['eth0', 'cable', 'lo'].map((name) => `link set ${name} up`),
)
const passt = openPasst({}, gateway)
const inner = { send: () => {}, receive: () => {}, close: () => {} }
const egress = withEgress(inner, passt, { ...gateway, isAnswer: () => false })
const virtualIps = withVirtualIps(withProxyArp(egress, gateway.mac))
const segment = withHairpin(virtualIps, gateway.mac)

async function startGuest(number: number) {
  const { pid, get } = await machine()
  const card = { mac: `52:54:00:00:00:0${number}`, address: `10.77.0.${number}/24` }
  const tap = openTap({ name: 'guest' })
  ip(process.pid, `link set guest netns ${pid}`)
  ip(
    pid,
    `link set guest address ${card.mac} up`,
    `address add ${card.address} dev guest`,
    `neighbour add 10.77.0.1 lladdr ${gateway.mac} dev guest`,
    'route add default via 10.77.0.1',
  )
  const held: Uint8Array[] = []
  tap.receive((frames) => held.push(frames.slice()), assert.ifError)
  setInterval(() => segment.send(Buffer.concat(held.splice(0))), CHECKPOINT_MS)
  return { card, tap, get, address: `10.77.0.${number}`, port: 8_080 + number }
}

const [shop, blog] = [await startGuest(2), await startGuest(3)]
const guests = [shop, blog]
/** How many of the next FINs for the client are lost, as in a queue that is full. */
let finsToLose = 0
function arrives(frame: Uint8Array): boolean {
  const packet = readPacket(frame)
  const isFin = packet?.protocol === TCP && ((readSegment(packet)?.flags ?? 0) & FIN) !== 0
  if (!isFin || !isTo(frame, parseMac(shop.card.mac)) || finsToLose === 0) return true
  finsToLose--
  return false
}
segment.receive((frames) => {
  const batch = batchOf([...framesIn(frames)].filter(arrives))
  for (const { tap } of guests) tap.send(batch)
}, assert.ifError)
passt.setGuests(
  guests.map(({ card, address }) => ({ ...card, address, reachedAt: '127.0.0.1', ports: [] })),
)
const ports = guests.map(
  ({ card, port }) =>
    ({ protocol: 'tcp', address: shared, port, guest: { ...card, port: 80 } }) as const,
)
for (const one of [virtualIps, segment]) one.publish(ports)

const response = randomBytes(3_000_000)
const server = await blog.get<Server>({ kind: 'server', port: 80 })
server.on('connection', (socket) => socket.once('data', () => socket.end(response)))
const lease = { validUntil: Infinity, lost: new AbortController().signal }
for (const holder of [link, otherGateway]) {
  const init = { address: shared, mac: '02:00:00:00:00:f0', lease, wasHeld: true }
  const virtualIp = virtualIps.open({ ...init, link: holder })
  await until(() => virtualIp.state.is === 'held')
  for (const count of [0, 1]) {
    console.log(`a long response ends, from ${holder.address} and with ${count} lost FINs`)
    finsToLose = count
    const socket = await shop.get<Socket>({ kind: 'connection', host: shared, port: blog.port })
    socket.write('request')
    assert(response.equals(await buffer(socket)))
    assert.equal(finsToLose, 0)
  }
}
segment.close()
process.exit(0)
