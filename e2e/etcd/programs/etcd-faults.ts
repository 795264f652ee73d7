/**
 * usage: etcd-faults.ts [FAULTS]
 *
 * Three daemons in network namespaces serve the etcd API to local clients during a series of faults
 * (default: 25). Afterwards, all calls must be linearizable, and each watch must have delivered
 * each revision once. Needs root.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import {
  type ClientCall,
  createWire,
  DrillNode,
  Formation,
  unexplainedKey,
} from '@mycelium/drills/testing'
import { BUNDLE } from '../../../packages/node/test/bundle.ts'
import type { Seen } from './etcd-callers.ts'

/** All daemons can use this address, because each has its own namespace. */
const ADDRESS = '127.0.0.1:2379'
/** The number of writes that each available node must acknowledge before the next step. */
const WRITES = 10

const count = Number(process.argv[2] ?? 25)
assert(Number.isInteger(count) && count > 0, 'FAULTS must be a number above 0')
process.argv[1] = BUNDLE // the program that the nodes run
const signal = AbortSignal.timeout(120_000 + 60_000 * count)
await using ends = new AsyncDisposableStack()
const folder = mkdtempSync(join(tmpdir(), 'mycelium-etcd-'))
ends.defer(() => rmSync(folder, { recursive: true }))
const { places, description } = ends.use(await createWire(3, signal))
assert(places[0]?.setConnected, `no machines can be cut off ${description}`)
const args = ['--no-vms', '--etcd-listen', ADDRESS]
const nodes = places.map((place, at) =>
  ends.use(new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args })),
)
const formation = new Formation({ signal, progress: console.log }, { nodes, slack: 1 })
await formation.form()
await nodes[0]?.type(['etcd', 'admit', 'callers', join(folder, 'callers')])

const calls: ClientCall[] = []
const acknowledged = new Map<number, string | undefined>()
const sides = nodes.map((node, at) => {
  const [program = '', ...words] = [
    ...(places[at]?.prefix ?? []),
    ...[process.execPath, ...process.execArgv, join(import.meta.dirname, 'etcd-callers.ts')],
    ...[node.name, `https://${ADDRESS}`, join(folder, 'callers')],
  ]
  const child = spawn(program, words, { stdio: ['pipe', 'pipe', 'inherit'] })
  ends.defer(() => void child.kill('SIGKILL'))
  const side = { node, child, writes: 0, events: [] as { revision: number; value: string }[] }
  createInterface(child.stdout).on('line', (line) => {
    const seen = JSON.parse(line) as Seen
    if ('event' in seen) return void side.events.push(seen.event)
    calls.push(seen.call)
    if (seen.revision === undefined) return
    assert(!acknowledged.has(seen.revision), `revision ${seen.revision} was acknowledged twice`)
    acknowledged.set(seen.revision, seen.call.value)
    side.writes++
  })
  return side
})

async function untilWritten(without?: DrillNode): Promise<number> {
  const wanted = sides.map((side) => (side.node === without ? 0 : side.writes + WRITES))
  const look = () => sides.find((side, at) => side.writes < (wanted[at] ?? 0))?.node.name
  return await formation.wait(() => Promise.resolve(look()), 'writes through each node')
}

/** The faults by name. Each resolves to the milliseconds until the other nodes had written. */
const FAULTS: Record<string, (leader: DrillNode, other: DrillNode) => Promise<number>> = {
  'the leader is cut off': (leader) => during(leader, (isOn) => leader.setConnected(!isOn)),
  'the leader is killed': (leader) =>
    during(leader, (isOn) => (isOn ? leader.killDaemon() : leader.up())),
  'a follower is cut off': (_, other) => during(other, (isOn) => other.setConnected(!isOn)),
  'the leader stands still': (leader) => during(leader, (isOn) => leader.freeze(isOn)),
  'all are killed': async () => {
    await Promise.all(nodes.map((node) => node.killDaemon()))
    for (const node of nodes) node.up()
    return await untilWritten()
  },
}

async function during(victim: DrillNode, set: (isOn: boolean) => unknown): Promise<number> {
  await set(true)
  const ms = await untilWritten(victim)
  await set(false)
  return ms
}

await untilWritten()
const faults = Object.entries(FAULTS)
for (let number = 0; number < count; number++) {
  const [name, inflict] = faults[number % faults.length] ?? assert.fail()
  const leader = await formation.leader()
  const ms = await inflict(leader, nodes.find((node) => node !== leader) ?? leader)
  console.log(`${name}: written after ${ms} ms, through all ${await untilWritten()} ms later`)
}
const told = Math.max(...acknowledged.keys())
const behind = () => sides.find(({ events }) => (events.at(-1)?.revision ?? 0) < told)?.node.name
await formation.wait(() => Promise.resolve(behind()), 'the watch of each node')
await Promise.all(sides.map(({ child }) => (child.stdin.end(), once(child, 'close', { signal }))))

assert.equal(unexplainedKey(calls), undefined, 'no order explains the calls of a key')
const [longest = []] = sides.map(({ events }) => events).sort((a, b) => b.length - a.length)
for (const { events } of sides) assert.deepEqual(events, longest.slice(0, events.length))
longest.forEach(({ revision, value }, at) => {
  assert.equal(revision, at + 2, 'a watch has left out a revision, or told one twice')
  assert.equal(value, acknowledged.get(revision) ?? value, `revision ${revision} is another`)
})
assert.equal(new Set(longest.map(({ value }) => value)).size, longest.length, 'one was done twice')
const unknown = calls.filter(({ output }) => output === undefined).length
console.log(`linearizable: ${calls.length} calls, ${unknown} without an answer, ${told} revisions`)
