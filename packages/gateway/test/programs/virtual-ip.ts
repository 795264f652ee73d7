/** Tests a virtual IP between two real TCP stacks, a client and a guest, in a network namespace. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import type { RemoteInfo, Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Server, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { framesIn } from '../../src/core/frame-batch.ts'
import { readPacket } from '../../src/core/packet.ts'
import { type VirtualIp, openTap, whyNoVirtualIp, withVirtualIps } from '../../src/index.ts'
import { ip, machine, until } from '../namespaces.ts'
import { checkSegmentsOnCable } from '../segments-on-cable.ts'

const host = '192.0.2.240'
const link = {
  name: 'eth0',
  mac: '02:00:00:00:00:01',
  address: '192.0.2.1/24',
  router: '192.0.2.2',
}
const card = { mac: '52:54:00:00:00:02', address: '10.77.0.2/24' }

const [laptop, guest] = await Promise.all([machine(), machine()])
const tap = openTap({ name: 'guest' })
ip(
  process.pid,
  `link add eth0 address ${link.mac} type veth peer name eth0 netns ${laptop.pid}`,
  `address add ${link.address} dev eth0`,
  'link set eth0 up',
  'link set lo up',
  `link set guest netns ${guest.pid}`,
)
ip(
  laptop.pid,
  'address add 192.0.2.2/24 dev eth0',
  'address add 198.51.100.7/32 dev eth0',
  'link set eth0 up',
)
ip(
  guest.pid,
  `link set guest address ${card.mac} up`,
  `address add ${card.address} dev guest`,
  'neighbour add 10.77.0.1 lladdr 02:00:00:00:00:09 dev guest',
  'route add default via 10.77.0.1',
)

/** Count violations, because an exception in a callback of the addon would not end the process. */
const wrong = { secondWay: 0, tooLong: 0 }
const virtualIps = withVirtualIps({
  send: (frames) => (wrong.secondWay += [...framesIn(frames)].filter(readPacket).length),
  receive: () => {},
  close: () => {},
})
let isGuestAway = false
virtualIps.receive((frames) => {
  wrong.tooLong += [...framesIn(frames)].filter(({ length }) => length > 1_514).length
  if (!isGuestAway) tap.send(frames)
}, assert.ifError)
tap.receive((frames) => virtualIps.send(frames), assert.ifError)
function publishAt(address: string): void {
  const port = { address, port: 80, guest: { ...card, port: 7 } }
  virtualIps.publish((['tcp', 'udp'] as const).map((protocol) => ({ ...port, protocol })))
}
publishAt(host)
const lease = { validUntil: Infinity, lost: new AbortController().signal }
const open = (address: string, mac: string): VirtualIp =>
  virtualIps.open({ link, address, mac, lease })

console.log('takes only a free address')
assert.equal(whyNoVirtualIp(link), undefined)
assert.equal(whyNoVirtualIp({ ...link, name: 'lo' }), 'it is not on Ethernet')
const [virtualIp, taken] = [open(host, '02:00:00:00:00:f0'), open('192.0.2.2', '02:00:00:00:00:f1')]
await until(() => virtualIp.state.is === 'held' && taken.state.is === 'taken')

console.log('carries streams of the LAN and of its own machine, under their addresses')
const seen: unknown[] = []
const server = await guest.get<Server>({ kind: 'server', port: 7 })
server.on('connection', (socket) => {
  seen.push(socket.remoteAddress)
  Object.assign(socket, { allowHalfOpen: true }).pipe(socket)
})
const bytes = randomBytes(4_000_001)
for (const socket of [
  await laptop.get<Socket>({ kind: 'connection', host, port: 80 }),
  connect(80, host),
]) {
  assert(bytes.equals(await buffer(socket.end(bytes))))
}
assert.deepEqual(seen, ['192.0.2.2', '192.0.2.1'])

console.log('joins segments, which the kernel splits into the same frames')
assert(await checkSegmentsOnCable(0))

console.log('joins none if the offload is off')
assert(!(await checkSegmentsOnCable(0, false)))

console.log('refuses other ports')
await assert.rejects(laptop.get({ kind: 'connection', host, port: 7 }), /ECONNREFUSED/)

console.log('carries datagrams, in fragments too, and through a router')
const [echo, asker] = await Promise.all(
  [guest, laptop].map(({ get }) => get<UdpSocket>({ kind: 'udp', port: 7 })),
)
assert(echo && asker)
echo.on('message', (message, { port, address }) => echo.send(message, port, address))
for (const length of [0, 1, 1_472, 9_001]) {
  asker.send(bytes.subarray(0, length), 80, host)
  const [answer, { address, port }] = (await once(asker, 'message')) as [Buffer, RemoteInfo]
  assert.deepEqual([answer, address, port], [bytes.subarray(0, length), host, 80])
}
echo.send('first', 7, '198.51.100.7')
await once(asker, 'message')

console.log('undoes the backoff of a client whose frames were lost with the previous holder')
const kept = await laptop.get<Socket>({ kind: 'connection', host, port: 80 })
const echoed = async (): Promise<string> => String((await once(kept, 'data'))[0])
kept.write('before')
assert.equal(await echoed(), 'before')
virtualIp.close()
kept.write('during')
/** Returns the client's timeouts in a row, and how many doublings of its pause are in effect. */
function backoff(): { timeouts: number; doublings: number } {
  const args = [`--net=/proc/${laptop.pid}/ns/net`, 'ss', '-tino', 'state', 'established']
  const said = execFileSync('nsenter', args, { encoding: 'utf8' })
  const [timeouts, doublings] = [/timer:\(on,[^,]*,(\d+)\)/, /backoff:(\d+)/].map((pattern) =>
    Number(pattern.exec(said)?.[1] ?? 0),
  )
  return { timeouts: timeouts ?? 0, doublings: doublings ?? 0 }
}
await until(() => backoff().doublings > 0)
// Without an acknowledgement, only the errors can make the two numbers differ.
isGuestAway = true
const init = { link, address: host, mac: '02:00:00:00:00:f0', lease, wasHeld: true }
const successor = virtualIps.open(init)
assert.equal(successor.state.is, 'held')
await until(() => {
  const { timeouts, doublings } = backoff()
  return doublings < timeouts
})
isGuestAway = false
assert.equal(await echoed(), 'during')

console.log('serves under a late lease that lasts, while it reaches the guest')
const reachesGuest = (): boolean => true
const late = { validUntil: 0, lost: lease.lost }
const lasting = virtualIps.open({ ...init, lease: late, lasts: { epoch: 1n, reachesGuest } })
kept.write('late')
assert.equal(await echoed(), 'late')

console.log('gives way to a holder with a newer lease')
const elsewhere = withVirtualIps({ send: () => {}, receive: () => {}, close: () => {} })
elsewhere.open({ ...init, lasts: { epoch: 2n, reachesGuest } })
await until(() => lasting.isClosed)
elsewhere.close()
kept.destroy()
virtualIps.open(init)

console.log('fits streams and datagrams to a smaller MTU, whatever the client announces')
const narrowHost = '192.0.2.241'
ip(process.pid, 'link set eth0 mtu 1280')
ip(laptop.pid, `route add ${narrowHost} dev eth0 advmss 1460 mtu 1280`)
publishAt(narrowHost)
const narrow = virtualIps.open({
  link: { ...link, mtu: 1_280 },
  address: narrowHost,
  mac: '02:00:00:00:00:f2',
  lease,
})
await until(() => narrow.state.is === 'held')
// The guest splits this datagram for its own MTU, and has not learned the smaller one yet.
echo.send(bytes.subarray(0, 9_001), 7, '198.51.100.7')
assert.deepEqual((await once(asker, 'message'))[0], bytes.subarray(0, 9_001))
const stream = await laptop.get<Socket>({ kind: 'connection', host: narrowHost, port: 80 })
assert(bytes.subarray(0, 100_000).equals(await buffer(stream.end(bytes.subarray(0, 100_000)))))

console.log('is silent when its lease has run out, though nobody has told it')
lease.validUntil = 0
ip(
  laptop.pid,
  'link set lo up',
  'neighbour flush dev eth0',
  'ntable change name arp_cache dev eth0 retrans 100',
)
await assert.rejects(laptop.get({ kind: 'connection', host, port: 80 }), /EHOSTUNREACH/)

console.log('closes with its interface')
ip(process.pid, 'link set eth0 down')
await until(() => virtualIp.isClosed)
assert.deepEqual(wrong, { secondWay: 0, tooLong: 0 })
process.exit(0)
