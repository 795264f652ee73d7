/** Two owners share a web server. Both sides are in one process to be short. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { acceptInvitation, createBridge, createBridgeKey, createInvitation } from '@mycelium/bridge'

const host = '127.0.0.1'
const web = createServer((_, response) => response.end('hello from the parents')).listen(0, host)
const spare = createServer().listen(0, host) // finds a free port; yours would be a forwarded one
await Promise.all([once(web, 'listening'), once(spare, 'listening')])
const { port } = web.address() as AddressInfo
const listen = { host, port: (spare.address() as AddressInfo).port }
spare.close()

// The inviting side listens, and sends its token to the other owner.
const key = createBridgeKey()
const expiresAt = Date.now() + 3_600_000
const { token, invitation } = createInvitation({ key, addresses: [listen], expiresAt })
const onPaired = async (peer: string): Promise<void> => console.log('store this peer:', peer)
const parents = createBridge({}, { key, listen, invitation, onPaired })
parents.setExports([{ name: 'web', isHealthy: true, connect: async () => connect(port, host) }])
await parents.start()

// The accepting side only dials, so it may be behind NAT.
const ownKey = createBridgeKey()
const { addresses, fingerprint } = await acceptInvitation({ token, key: ownKey })
const garden = createBridge({}, { key: ownKey, dial: addresses, peer: fingerprint })
await garden.start()
while (garden.state !== 'connected') {
  await new Promise((resolve) => garden.addEventListener('change', resolve, { once: true }))
}

const stream = await garden.connect('web')
stream.write('GET / HTTP/1.0\r\n\r\n')
console.log((await text(stream)).split('\r\n').at(-1)) // hello from the parents
await Promise.all([garden.stop(), parents.stop(), web.close()])
