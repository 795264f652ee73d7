/**
 * usage: bridge-floods.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * The other side of one bridge floods it with a valid key. Meanwhile the network must keep its
 * leader and answer writes, and its second bridge must work. It prints what each flood costs.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import { BRIDGE_PORT, createTwoNetworks, pair } from '../../support/bridged-networks.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(500_000)
const FLOOD_MS = 8_000
const IMPORT_PORT = 9_000
/** The most that the daemon may grow, which is the sum of a bridge's bounds on unread data. */
const GROWTH_MB_MAX = 320

const path = join(folder, 'echo.sock')
createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => {}).pipe(socket)).listen(
  path,
)
const { parents, garden } = await createTwoNetworks({
  ...{ folder, signal },
  parents: { machines: 3, config: { vms: false, services: [`echo=unix:${path}`] } },
  garden: { machines: 1 },
})
await pair(parents, garden)
const at = [`${parents.node.address}:${BRIDGE_PORT + 1}`]
const { token } = (await parents.ask('bridge.invite', { name: 'stranger', at })) as {
  token: string
}
for (const bridge of ['garden', 'stranger']) {
  await parents.ask('bridge.export', { bridge, target: 'service:echo' })
}
const listen = `0.0.0.0:${IMPORT_PORT}`
await garden.ask('bridge.import', { bridge: 'parents', name: 'echo', listen })

const stranger = new NamespaceProcess<{
  accept(token: string): Promise<string[]>
  flood(name: string, ms: number): Promise<void>
}>({
  program: fileURLToPath(
    new URL('../../../packages/bridge/test/programs/flood.ts', import.meta.url),
  ),
  namespace: `/proc/${garden.node.pid}/ns/net`,
})
const floods = await stranger.ask('accept', token)

async function holderOf(name: string) {
  const { bridges } = (await parents.ask('bridge.list')) as {
    bridges: { name: string; holder?: { node: string } }[]
  }
  const id = bridges.find((one) => one.name === name)?.holder?.node
  return parents.nodes.find((node) => node.id === id) ?? assert.fail(`${name} has no holder`)
}

const holder = await holderOf('stranger')
const pid = holder.pid ?? assert.fail('the holder does not run')
const residentMb = (): number =>
  Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) / 1_024
const leaderOf = async () => (await holder.look())?.primary.leader ?? assert.fail('no status')
const [leader, idleMb] = [await leaderOf(), residentMb()]

/** Writes at the flooded node and uses the other bridge, and returns the time of the write. */
async function useNetwork(): Promise<number> {
  const start = performance.now()
  await parents.ask('kv.txn', { success: [{ type: 'put', key: 'flood', value: 'AA==' }] }, holder)
  const ms = performance.now() - start
  const address = { host: garden.cableTo(garden.node), port: IMPORT_PORT, allowHalfOpen: true }
  assert.equal(await text(connect(address).end('still here')), 'still here')
  return ms
}

for (const name of ['nothing', ...floods]) {
  const [start, cpu] = [performance.now(), cpuSecondsOf(pid)]
  const flooding = name === 'nothing' ? undefined : stranger.ask('flood', name, FLOOD_MS)
  const times: number[] = []
  while (performance.now() - start < FLOOD_MS) times.push(await useNetwork())
  const share = ((cpuSecondsOf(pid) - cpu) * 1_000) / (performance.now() - start)
  const growthMb = residentMb() - idleMb
  await flooding
  const longest = `the longest in ${Math.round(Math.max(...times))} ms`
  const cost = `${share.toFixed(2)} s/s and ${Math.round(growthMb)} MB more`
  console.log(`${name}: ${times.length} writes, ${longest}; the daemon takes ${cost}`)
  assert(growthMb < GROWTH_MB_MAX)
}
assert.equal(await leaderOf(), leader, 'the leader has changed')
assert.equal(await holderOf('stranger'), holder, 'the flooded node lost its lease')
process.exit(0)
