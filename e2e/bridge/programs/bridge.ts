/**
 * usage: bridge.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Tests a bridge between two networks, one behind NAT. The long form also kills the machine that
 * runs it behind the NAT. It prints its steps, and fails if a guarantee is violated.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { DrillNode } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { BRIDGE_PORT, createTwoNetworks, pair, type Side } from '../../support/bridged-networks.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(500_000)
const PORT = 9_000
/** Three times the seconds that are promised. */
const [WITHDRAWAL_MS_MAX, TAKEOVER_MS_MAX] = [3_000, 45_000]

/** Starts a service that says its name and then echoes, and returns the settings that offer it. */
function offer(name: string): object {
  const path = join(folder, `${name}.sock`)
  const serve = (socket: Socket): void => {
    socket.on('error', () => {}).write(name)
    socket.pipe(socket)
  }
  createServer({ allowHalfOpen: true }, serve).listen(path)
  const others = [`absent=unix:${path}.absent`, `onward=127.0.0.1:${PORT}`]
  return { vms: false, services: [`${name}=unix:${path}`, ...others] }
}

const { parents, garden } = await createTwoNetworks({
  ...{ folder, signal },
  parents: { machines: 3, config: offer('photos') },
  garden: { machines: IS_LONG_FORM ? 4 : 2, light: 1, config: offer('notes') },
})
const lightNode = garden.nodes.at(-1) ?? assert.fail('no light node')
const bridge = (side: Side, ...words: string[]) => side.node.type(['bridge', ...words])
const dial = (side: Side, node: DrillNode): Socket =>
  connect({ host: side.cableTo(node), port: PORT, allowHalfOpen: true }).on('error', () => {})

/** Returns the service's name if it has echoed all bytes, through a half-close. */
async function echo(side: Side, node = side.node, bytes = randomBytes(8), silenceMs = 30_000) {
  const socket = dial(side, node).end(bytes)
  socket.setTimeout(silenceMs, () => socket.destroy(new Error('silent')))
  const answer = await buffer(socket)
  assert(answer.subarray(-bytes.length).equals(bytes), 'the echo differs')
  return answer.subarray(0, -bytes.length).toString()
}

/** An echo that gives up soon, because its caller repeats it. */
const probe = (side: Side, node = side.node) => echo(side, node, randomBytes(8), 1_000)

async function untilBothWays(): Promise<void> {
  await garden.until('photos at garden', () => probe(garden, lightNode), 'photos')
  await parents.until('notes at parents', () => probe(parents), 'notes')
}

/** Checks that a command ends an open connection with a reset. */
async function ends(side: Side, node: DrillNode, what: string, act: () => Promise<unknown>) {
  const socket = dial(side, node)
  await once(socket, 'data', { signal })
  const closed = new Promise<number>((done) => socket.on('close', () => done(performance.now())))
  const start = performance.now()
  await act()
  setTimeout(() => socket.destroy(), WITHDRAWAL_MS_MAX)
  const ms = Math.round((await closed) - start)
  assert.match(String(socket.errored), /ECONNRESET/, what)
  console.log(`${what} ended a connection ${ms} ms after the command began`)
}

async function auditOf(side: Side, event: string) {
  const entries = (await Promise.all(side.living.map((node) => node.audit()))).flat()
  return entries.filter((one) => one.event === event).map(({ detail = {} }) => detail)
}

/** Pulls the plug of the machine that runs the bridge, or of another one. */
async function kill(side: Side, other?: string): Promise<DrillNode> {
  const wanted = other ?? (await side.bridge()).holder?.node
  const victim =
    side.nodes.find(({ id, name }) => wanted === id || wanted === name) ?? assert.fail('no holder')
  side.living = side.nodes.filter((node) => node !== victim)
  const start = performance.now()
  await victim.pullPlug()
  await untilBothWays()
  const ms = Math.round(performance.now() - start)
  console.log(`exports work both ways ${ms} ms after the death of ${victim.name}`)
  assert(ms < TAKEOVER_MS_MAX)
  return victim
}

const exportPhotos = () =>
  parents.ask('bridge.export', { bridge: 'garden', target: 'service:photos' })
const importAt = (side: Side, bridge: string, name: string) => {
  const nodes = side.nodes.map(({ id }) => id)
  return side.ask('bridge.import', { bridge, name, listen: `0.0.0.0:${PORT}`, nodes })
}

console.log('a token works once')
const token = await pair(parents, garden)
await assert.rejects(garden.ask('bridge.accept', { name: 'again', token }), /has made the bridge/)
await assert.rejects(parents.ask('bridge.accept', { name: 'self', token }), /of this network/)
const taken = { name: 'third', at: [`example.org:${BRIDGE_PORT}`] }
await assert.rejects(parents.ask('bridge.invite', taken), /garden has port/)
await assert.rejects(garden.ask('bridge.list', {}, lightNode), /only full nodes manage bridges/)

console.log('nothing passes until it is exported and imported')
await assert.rejects(importAt(garden, 'parents', 'photos'), /parents does not export photos/)
assert.match(await bridge(parents, 'export', 'garden', 'service:photos'), /as photos: healthy/)
assert.match(await bridge(parents, 'export', 'garden', 'service:absent'), /as absent: failing/)
await garden.ask('bridge.export', { bridge: 'parents', target: 'service:notes', streams: 2 })
await assert.rejects(echo(garden), /ECONNREFUSED/)
const everywhere = garden.nodes.flatMap(({ name }) => ['--node', name])
await bridge(garden, 'import', 'parents', 'photos', '--listen', `0.0.0.0:${PORT}`, ...everywhere)
await importAt(parents, 'garden', 'notes')
await untilBothWays()
assert.match(await bridge(garden), /absent +- +failing +no\n +photos +- +healthy +at 0.0.0.0:9000/)
const onward = { bridge: 'parents', target: 'photos.parents.internal:9000' }
await assert.rejects(garden.ask('bridge.export', onward), /there is no project or VM/)
await garden.ask('bridge.export', { ...onward, target: 'service:onward' })
await assert.rejects(echo(garden), /ECONNREFUSED/)
await garden.ask('bridge.unexport', { bridge: 'parents', name: 'onward' })
await untilBothWays()

console.log('every node carries streams, and both sides audit them under one id')
const BULK_BYTES = 1_000_003
for (const [side, name] of [
  [garden, 'photos'],
  [parents, 'notes'],
] as const) {
  for (const node of side.nodes) {
    await side.until(`${name} at ${node.name}`, () => probe(side, node), name)
    assert.equal(await echo(side, node, randomBytes(BULK_BYTES)), name)
  }
}
const bulkOf = async (side: Side) =>
  (await auditOf(side, 'bridge:closed'))
    .filter(({ sentBytes, receivedBytes }) => [sentBytes, receivedBytes].includes(BULK_BYTES))
    .map(({ stream, export: name, end }) => `${stream} ${name} ${end}`)
    .sort()
const streamCount = parents.nodes.length + garden.nodes.length
for (const side of [parents, garden])
  await side.until('the audit entries', async () => (await bulkOf(side)).length, streamCount)
assert.deepEqual(await bulkOf(parents), await bulkOf(garden))

console.log('an export has limits')
const held = [dial(parents, parents.node), dial(parents, parents.node)]
await Promise.all(held.map((socket) => once(socket, 'data', { signal })))
await assert.rejects(echo(parents), /ECONNRESET|EPIPE/)
await garden.until('a refusal', async () => (await auditOf(garden, 'bridge:refused')).length > 0)
for (const socket of held) socket.resetAndDestroy()
await garden.ask('bridge.export', { bridge: 'parents', target: 'service:notes', mbit: 8 })
await untilBothWays()
const slowStart = performance.now()
await echo(parents, parents.node, randomBytes(BULK_BYTES))
assert(performance.now() - slowStart > 700, 'the rate is not limited')

console.log('withdrawals end connections')
await ends(garden, lightNode, 'unexport', () =>
  parents.ask('bridge.unexport', { bridge: 'garden', name: 'photos' }),
)
await assert.rejects(echo(garden), /ECONNRESET|EPIPE/)
await exportPhotos()
await untilBothWays()
await ends(garden, lightNode, 'unimport', () =>
  garden.ask('bridge.unimport', { bridge: 'parents', name: 'photos' }),
)
await importAt(garden, 'parents', 'photos')
await untilBothWays()
await ends(garden, garden.node, 'read-only', () =>
  parents.ask('bridge.set', { name: 'garden', kind: 'read-only' }),
)
await assert.rejects(echo(garden), /ECONNRESET|EPIPE/)
await assert.rejects(importAt(garden, 'parents', 'photos'), /only the name and the health/)

console.log('a full bridge runs commands under its grants')
const commands = (...grants: string[]) =>
  parents.ask('bridge.export', { bridge: 'garden', target: 'commands', grants })
const there = (...words: string[]) => garden.node.type([...words, '--context', 'bridge:parents'])
await assert.rejects(commands('network=read'), /only a full bridge/)
await bridge(parents, 'set', 'garden', '--kind', 'full')
await assert.rejects(commands('network=admin'), /cannot be admin/)
await commands('network=read', 'default=admin')
await assert.rejects(there('nodes'), /commands is not imported/)
await assert.rejects(importAt(garden, 'parents', 'commands'), /only with --context/)
await garden.ask('bridge.import', { bridge: 'parents', name: 'commands' })
assert.match(await there('nodes'), /parents2/)
await assert.rejects(there('bridge', 'remove', 'garden'), /bridge:garden may not do that/)
await assert.rejects(there('key', 'create', 'mine', '--grant', 'default=read'), /key is unknown/)
await assert.rejects(there('logs', 'nothing'), /there is no project/)
const refusals = await auditOf(parents, 'command:bridge-remove')
assert.deepEqual(refusals, [{ caller: 'bridge:garden' }])

console.log('new keys keep the exports and imports')
await pair(parents, garden, '--replace')
await untilBothWays()
await assert.rejects(garden.ask('bridge.accept', { name: 'old', token }), /the token was replaced/)

console.log('another full node takes over')
for (const side of IS_LONG_FORM ? [parents, garden, parents, garden] : [parents]) {
  const victim = await kill(side)
  if (!IS_LONG_FORM) break
  await victim.restorePower()
  side.living = side.nodes
  await side.settle()
}

if (IS_LONG_FORM) {
  console.log("the network's own address leads to the bridge, and moves")
  const shared = `10.203.0.249:${BRIDGE_PORT}`
  await parents.ask('house.range', { range: '10.203.0.249-249' })
  await parents.until('the address', async () => (await parents.bridge()).shared, shared)
  await garden.ask('bridge.set', { name: 'parents', at: [shared] })
  await untilBothWays()
  const { network } = await parents.node.command('house.list', {})
  await kill(parents, network?.holder ?? assert.fail('nobody has the address'))
}

console.log('removal ends connections, and the other side finds the bridge down')
await ends(garden, garden.node, 'remove', () => parents.ask('bridge.remove', { name: 'garden' }))
assert.match(await bridge(parents), /There is no bridge/)
if (IS_LONG_FORM) {
  const brief = (index: number) => ({ name: `b${index}`, at: [`a.example:${8_000 + index}`] })
  for (let index = 0; index < 16; index++) await parents.ask('bridge.invite', brief(index))
  await assert.rejects(parents.ask('bridge.invite', brief(16)), /at most 16 bridges/)
}
await garden.until('down', async () => (await garden.bridge()).state, 'down')
await garden.until('a warning', async () =>
  JSON.stringify(await garden.ask('status', {}, lightNode)).includes('the bridge parents is down'),
)
await garden.until('the verdict', async () =>
  JSON.stringify(await garden.ask('overview.show')).includes('The bridge parents is down'),
)
// A daemon that is killed reports no coverage.
await Promise.all([...parents.living, ...garden.living].map((node) => node.stopDaemon()))
process.exit(0)
