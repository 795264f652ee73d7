/**
 * usage: bridge-backups.ts BUNDLE FOLDER short|long, as the first process of a PID and a network
 * namespace
 *
 * `garden` backs a volume up to a light node of `parents`, is deleted, and is recovered. In the
 * long form it has two machines, prunes, keeps the backups of `parents`, and replaces a stolen key.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { globSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BackupOverview } from '@mycelium/backup/component'
import { createVolume, type DrillNode } from '@mycelium/drills/testing'
import { BRIDGE_PORT, createTwoNetworks, pair, type Side } from '../../support/bridged-networks.ts'

const [bundle = '', folder = '', form] = process.argv.slice(2)
process.argv[1] = bundle
const isLong = form === 'long'
const URL = 'bridge:parents/backups'
const STORE = join(folder, 'store')

const { parents, garden } = await createTwoNetworks({
  ...{ folder, signal: new AbortController().signal },
  parents: { machines: 2, light: 1, config: { vms: false, allowedDirectories: [STORE] } },
  garden: { machines: isLong ? 2 : 1 },
})
const run = (node: DrillNode, line: string, input?: string) => node.type(line.split(' '), input)
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const show = async (side: Side) => (await side.ask('backup.show')) as BackupOverview
const problemsOf = async (side: Side) => (await show(side)).problems.map(({ name }) => name).join()
const snapshots = (): string[] => readdirSync(join(STORE, 'snapshots'))
const storedFiles = (): string[] => globSync(join(STORE, '{data/*,index,keys,snapshots}/*'))
const resize = (sizeMebibytes: number) =>
  parents.ask('bridge.export', { bridge: 'garden', target: 'backups', sizeMebibytes })

function fileWith(content: string): string {
  const path = join(folder, randomBytes(8).toString('hex'))
  writeFileSync(path, content)
  return path
}

/** Turns backups on, waits for the first run, and returns the passphrase. */
async function backUpTo(side: Side, url: string): Promise<string> {
  const result = JSON.parse(await run(side.node, `backup to ${url} -o json`)) as {
    passphrase: string
  }
  await side.until('the first backup', async () => {
    const { items, activity, problems } = await show(side)
    return problems[0]?.message ?? activity ?? items.every(({ saved }) => saved)
  })
  return result.passphrase
}

async function newToken(): Promise<string> {
  const at = [`${parents.node.address}:${BRIDGE_PORT}`]
  const result = await parents.ask('bridge.invite', { name: 'garden', at, replace: true })
  return (result as { token: string }).token
}

async function keepEachOthers(): Promise<void> {
  await assert.rejects(
    run(parents.node, 'backup to bridge:garden/backups'),
    /garden exports no backup store named backups/,
  )
  await run(garden.node, 'bridge export parents backups --size 16M')
  await backUpTo(parents, 'bridge:garden/backups')
  assert.match(
    await run(garden.node, 'bridge backups'),
    /parents +backups +[\d.]+ [KM]iB of 16 MiB/,
  )
}

async function prune(): Promise<void> {
  const before = snapshots().length
  assert.match(await run(parents.node, 'bridge allow-deletion garden --for 1h'), /allowed for/)
  assert.match(await run(garden.node, 'backup prune --yes'), /^Deleted [1-9]\d* backups?\.$/m)
  assert(snapshots().length < before)
  assert.match(await run(parents.node, 'bridge allow-deletion garden --end'), /refused/)
  await assert.rejects(run(garden.node, 'backup prune --yes'), /is append-only/)
  note('old backups are pruned')
}

async function replaceKeys(): Promise<void> {
  await garden.ask('bridge.accept', { name: 'parents', token: await newToken(), replace: true })
  await parents.nodes[1]!.killDaemon()
  parents.nodes[1]!.up()
  for (const node of garden.nodes) await run(node, 'backup check')
  note('each node checks the backups, with new keys and while the store restarts')
}

await pair(parents, garden)
await parents.until('the name of the light node', async () => {
  return (await parents.node.look())?.members.some(({ name }) => name === 'parents1')
})
const exported = `bridge export garden backups --size 8M --node parents1 --dir ${STORE}`
await assert.rejects(run(parents.node, `${exported}-elsewhere`), /allowedDirectories/)
assert.match(await run(parents.node, exported), /exported to garden as backups: healthy/)
const volume = await createVolume(garden.node)
await volume.write(garden.node, 4)
const passphrase = await backUpTo(garden, URL)
assert.match(await run(parents.node, 'bridge backups'), /4\.\d+ MiB of 8 MiB +refused +parents1/)
for (const path of storedFiles()) assert(!readFileSync(path).includes('ledger'), path)

await volume.write(garden.node, 4)
await assert.rejects(run(garden.node, 'backup run'))
const [failure] = (await show(garden)).problems
assert.match(failure?.message ?? '', /is full: it would exceed its limit of 8 MiB/)
assert(storedFiles().reduce((sum, path) => sum + statSync(path).size, 0) < 8 * 2 ** 20)
await resize(11)
await run(garden.nodes.at(-1)!, 'backup run')
assert.equal(await problemsOf(garden), 'backup-space')
await resize(64)
note('the limit has held, and is raised')

const kept = snapshots()
await assert.rejects(run(garden.node, 'backup prune --yes'), /is append-only.*allow-deletion/)
assert.deepEqual(snapshots(), kept)
assert.match(await run(parents.node, 'bridge allow-deletion garden --for 1h'), /allowed for/)
assert.match(await run(parents.node, 'bridge allow-deletion garden --end'), /refused/)
note('deletion is refused')
if (isLong) for (const step of [prune, keepEachOthers, replaceKeys]) await step()

const content = await volume.read(garden.node)
for (const node of garden.nodes) {
  await node.stopDaemon()
  await node.loseEverything()
}
const recover = `recover ${URL} --passphrase-file -`
const withToken = `${recover} --token-file ${fileWith(await newToken())}`
await assert.rejects(run(garden.node, withToken, 'wrong'), /the passphrase does not open/)
if (isLong) await assert.rejects(run(garden.node, withToken, 'wrong'), /passphrase does not open/)
assert.match(await run(garden.node, recover, passphrase), /restores volume\.ledger/)
garden.node.up()
await garden.until('the recovered bridge', async () => (await garden.bridge()).state, 'connected')
await garden.until('the recovery', () => problemsOf(garden), 'backup-paused')
assert.equal(await volume.read(garden.node), content)
note('the volume has its former data')

const count = snapshots().length
await garden.ask('backup.pause', { isPaused: false })
await garden.until('a further backup', () => snapshots().length > count)
// A daemon that is killed reports no coverage.
await Promise.all([...parents.nodes, garden.node].map((node) => node.stopDaemon()))
process.exit(0)
