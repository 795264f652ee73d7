/**
 * usage: bridge-projects.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Tests a bridge with a real project in a namespace, which is exported and uses an import.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { prepareContainerArchive } from '@mycelium/images'
import { createTwoNetworks, pair } from '../../support/bridged-networks.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(1_100_000)
const [REDIS, PUBLISHED] = [6_379, 7_000]

// This service answers each command of a Redis client.
const path = join(folder, 'greeter.sock')
createServer((socket) =>
  socket.on('error', () => {}).on('data', () => socket.write('+HELLO\r\n')),
).listen(path)
const { parents, garden } = await createTwoNetworks({
  ...{ folder, signal },
  parents: { machines: 1, config: { vms: false, services: [`greeter=unix:${path}`] } },
  garden: { machines: 1, config: { gateway: '10.77.0.1/24' } },
})
await pair(parents, garden)

mkdirSync(join(folder, 'cache'))
const file = join(folder, 'cache/compose.yaml')
const redis = { image: 'mycelium-redis:1', ports: [`${PUBLISHED}:${REDIS}`] }
writeFileSync(file, JSON.stringify({ name: 'cache', services: { redis } }))
const { archivePath } = await prepareContainerArchive('redis')
await garden.ask('namespace.create', { name: 'shop' })
await garden.ask('house.range', { range: '10.204.0.248-249' })
const options = '--namespace shop --cpus 1 --standbys 0 --ttl 60000'.split(' ')
await garden.node.type(['deploy', '-f', file, '--archive', archivePath, ...options], '', 900_000)

console.log('the other network reaches an exported port, whose health is checked')
const bridge = (...words: string[]) => garden.node.type(['bridge', ...words])
assert.match(await bridge('export', 'parents', `cache:${PUBLISHED}`), /as cache: healthy/)
assert.match(await bridge('export', 'parents', 'cache:7001', '--as', 'closed'), /: failing/)
await assert.rejects(bridge('export', 'parents', 'cache:7001'), /give --as/)
await assert.rejects(bridge('export', 'parents', 'cache:2376', '--as', 'engine'), /private port/)
await parents.ask('bridge.import', { bridge: 'garden', name: 'cache', listen: `0.0.0.0:${REDIS}` })
const client = connect({ host: parents.cableTo(parents.node), port: REDIS })
client.write('PING\r\n')
assert.equal(String(await once(client, 'data', { signal })), '+PONG\r\n')

console.log('a confined project reaches an import by its name, and only while it is for it')
const inGuest = (...words: string[]) =>
  garden.node.type(['exec', 'cache', 'redis', ...words], '', 120_000)
const ping = (host: string) => inGuest('redis-cli', '-h', host, '-p', '80', 'ping')
const NAME = 'greeter.parents.internal'
await parents.ask('bridge.export', { bridge: 'garden', target: 'service:greeter' })
await assert.rejects(bridge('import', 'parents', 'greeter', '--for', 'cache'), /give --port/)
assert.match(
  await bridge('import', 'parents', 'greeter', '--for', 'cache', '--port', '80'),
  /is open to cache at greeter.parents.internal:80/,
)
assert.match(await ping(NAME), /HELLO/)
// This client waits for more after the first answer, so only the withdrawal can end it.
const monitor = inGuest('redis-cli', '-h', NAME, '-p', '80', 'monitor').catch(String)
await garden.until('a second connection', async () => (await garden.bridge()).streams, 2)
await bridge('import', 'parents', 'greeter')
assert.match(await monitor, /reset/)
await assert.rejects(ping(NAME), /Could not connect/)
process.exit(0)
