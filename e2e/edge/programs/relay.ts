/**
 * usage: relay.ts BUNDLE FOLDER member|edge ROUND_TRIP_MS, as the first process of a PID namespace
 *
 * Two homes behind NAT form one network through a rented server, which is a member or the edge.
 */
import assert from 'node:assert/strict'
import { DrillNode } from '@mycelium/drills/testing'
import { Homes, SERVER } from '../../../packages/node/test/homes-kit.ts'

const [bundle = '', folder = '', relay, roundTrip] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const signal = AbortSignal.timeout(880_000)
const homes = await Homes.create({ folder, signal, note, roundTripMs: Number(roundTrip) })
const { ann, bob, cat, server, formation } = homes
process.on('uncaughtException', (error) => {
  for (const node of [ann, bob, cat, server]) console.log(node.name, node.logLines.slice(-25))
  throw error
})

async function isConnected(from: DrillNode, to: DrillNode, how: RegExp): Promise<void> {
  await homes.until(`${from.name} to ${to.name}`, async () => {
    const { members } = await from.command('nodes', {})
    assert.match(members.find(({ node }) => node === to.id)?.message ?? '', how)
  })
}

async function hasLinks(from: DrillNode, to: DrillNode): Promise<void> {
  const said = await from.type(['bench', 'net', to.id, '--seconds', '1'])
  note(`${from.name} to ${to.name}\n${said}`)
  assert.match(said, /through /)
}

async function areOneNetwork(): Promise<void> {
  await isConnected(ann, cat, /through a relay/)
  await isConnected(cat, ann, /through a relay/)
  await homes.until('a write', () => cat.type(['kv', 'put', 'home', 'second']))
  assert.match(await ann.type(['kv', 'get', 'home']), /second/)
  note('the homes are connected')
}

if (relay === 'member') {
  await server.found('garden')
  server.up()
  await formation.waitReady([server])
  for (const node of [ann, cat]) await homes.join(node, server)
} else {
  await homes.formWithEdge()
  await isConnected(ann, bob, /directly/)
  await homes.until('the verdict', async () => {
    const { verdict } = await ann.command('overview.show', {})
    assert.equal(verdict, `All is well. Any one machine may fail. The edge ${SERVER} may not fail.`)
  })
  await assert.rejects(ann.type(['edge', 'add', SERVER]), /has the edge/)
  await assert.rejects(server.type(['status']), /no node, but the edge .*, which runs/)
  assert.match(server.logLines.join('\n'), new RegExp(ann.id))
}
await areOneNetwork()
await hasLinks(ann, cat)
await hasLinks(cat, ann)
if (relay === 'member') await hasLinks(server, cat)

await server.killDaemon()
await isConnected(ann, cat, /not connected/)
if (relay === 'edge') {
  assert.match(await ann.type(['edge']), /cannot connect/)
  // After a power cut, the homes need the edge before they have a majority.
  for (const node of [ann, bob, cat]) await node.killDaemon()
  for (const node of [ann, cat]) node.up()
}
server.up()
await areOneNetwork()

if (relay === 'edge') {
  bob.up()
  await formation.waitVoters()
  await ann.type(['revoke', cat.id])
  await homes.until('the refusal', async () => assert.match(await cat.type(['edge']), /not know/))
  // Unlike a full node, a light one is known only by its connections.
  await cat.stopDaemon()
  const dan = new DrillNode({ name: 'dan', place: homes.secondHome, folder, signal })
  await homes.join(dan, ann, 'rhizomorph')
  await homes.untilRelayed(dan)
  await dan.stopDaemon()
  await ann.type(['edge', 'remove'])
  await homes.until('the removal', async () => assert.match(await bob.type(['edge']), /no edge/))
  await assert.rejects(server.type(['edge', 'disable']), /runs on this machine/)
  await server.stopDaemon()
  await assert.rejects(server.type(['edge']), /which is stopped/)
  assert.match(await server.type(['edge', 'disable']), /no edge/)
}

// A daemon that is killed reports no coverage.
await Promise.all([ann, bob, cat, server].map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
