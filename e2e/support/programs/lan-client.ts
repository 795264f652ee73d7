/**
 * usage: lan-client.ts tcp HOST PORT | name NAME OWN_ADDRESS | server
 *
 * Simulates a device on the LAN. It pipes its input and output to a connection, resolves a name by
 * mDNS, or listens and prints its port and the address of each client.
 */
import { createSocket } from 'node:dgram'
import { type AddressInfo, connect, createServer } from 'node:net'

const [what, host = '', more = ''] = process.argv.slice(2)
const GROUP = '224.0.0.251'

if (what === 'tcp') {
  const socket = connect(Number(more), host)
  socket.on('error', ({ code }: NodeJS.ErrnoException) => console.log(code))
  process.stdin.pipe(socket).pipe(process.stdout)
} else if (what === 'server') {
  const server = createServer((socket) => console.log(socket.remoteAddress))
  server.listen(0, '0.0.0.0', () => console.log((server.address() as AddressInfo).port))
} else {
  const name = Buffer.from(
    [...host.split('.'), ''].flatMap((label) => [label.length, ...Buffer.from(label)]),
  )
  const query = Buffer.from([0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, ...name, 0, 1, 0, 1])
  const socket = createSocket('udp4', (message) => {
    const at = 12 + name.length + 10
    if (message[2] === 0x84 && message.includes(name))
      console.log(message.subarray(at, at + 4).join('.'))
  })
  socket.bind(5_353, () => {
    socket.addMembership(GROUP, more)
    socket.setMulticastInterface(more)
    setInterval(() => socket.send(query, 5_353, GROUP), 100)
  })
}
