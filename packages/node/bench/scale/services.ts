/**
 * Measures a network whose nodes have registered 1,000 services, beside one of a tenth of its size:
 * what it costs while idle, and how soon all nodes know that one has lost its power. Three nodes
 * vote, and the others are light nodes that host no VMs.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { clientOf } from '@mycelium/component'
import { configureNodes, type DrillNode, eachOf } from '@mycelium/drills/testing'
import { SERVICE_COMMANDS } from '@mycelium/spores/component'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import { figure, kilobytesOf, rateOf } from '../lan/kit.ts'
import {
  inNetwork,
  joinAsLight,
  megabytesOf,
  type Network,
  startMember,
  VOTERS,
} from './network.ts'

const SERVICES = 1_000
const GROWTH = 10
const NODES = { min: 10, max: 200 } as const
/** The smaller network still needs a light node that can fail. */
const SMALL_NODES_MIN = VOTERS + 1
/** The setting `meshNodes`. A larger network closes the connections that it does not need. */
const MESH_NODES = 32
/** Those connections close after 35 s without a message. */
const SETTLE_MS = { fullMesh: 10_000, partialMesh: 45_000 } as const
/** How many nodes join or start at a time. */
const AT_ONCE = 3
const SAMPLES = 3
const SAMPLE_MS = 10_000
const NEIGHBOURS_MAX_FILE = '/proc/sys/net/ipv4/neigh/default/gc_thresh3'

/** What is read of each daemon. A counter is reported as its growth per second. */
const COSTS = [
  { name: 'CPU time', unit: 'ms/s', counter: ({ pid = 0 }: DrillNode) => 1e3 * cpuSecondsOf(pid) },
  { name: 'traffic', unit: 'kB/s', counter: kilobytesOf },
  { name: 'resident memory', unit: 'MB', gauge: (node: DrillNode) => megabytesOf(node, 'VmRSS') },
] as const

interface Populated extends Network {
  readonly servicesPerNode: number
}

interface Row {
  readonly name: string
  readonly unit: string
  readonly samples: number[]
}

const command = clientOf(SERVICE_COMMANDS)

const servicesOf = ({ name }: DrillNode, { servicesPerNode }: Populated): string[] =>
  Array.from({ length: servicesPerNode }, (_, index) => `service-${name}-${index}`)

/** Returns the members that the end of a daemon's log calls away. */
const awayFor = ({ logLines }: DrillNode): string[] =>
  logLines.flatMap((line) => /"event":"member away","node":"(\w+)"/.exec(line)?.[1] ?? [])

/** Prints samples at once, so that a failure in a later step does not lose them. */
function printRows(rows: readonly Row[]): void {
  for (const { name, unit, samples } of rows) {
    console.error(`${name}: ${samples.map((one) => one.toFixed(1)).join(', ')} ${unit}`)
  }
}

async function register(node: DrillNode, network: Populated): Promise<void> {
  const registered = servicesOf(node, network).map((service, index) => {
    const endpoints = [`http://${node.address}:${8_000 + index}`]
    return command(
      'service.register',
      { service, endpoints },
      { paths: { socket: node.socket }, signal: network.signal },
    )
  })
  await Promise.all(registered)
}

/** All light nodes join before the first starts, because even idle daemons slow the others down. */
async function populate(network: Populated, onStarted: () => void): Promise<void> {
  const startedAt = performance.now()
  const note = (what: string): void =>
    console.error(`${what} after ${((performance.now() - startedAt) / 1_000).toFixed(0)} s`)
  const light = network.nodes.slice(VOTERS)
  // A daemon that may host VMs tests QEMU when it starts, and all of them share these CPUs.
  await configureNodes(network.folder, { vms: false })
  await eachOf(light, AT_ONCE, (node) => joinAsLight(network, node))
  note(`${light.length} light nodes have joined`)
  for (const voter of network.formation.nodes) await register(voter, network)
  let count = VOTERS
  await eachOf(light, AT_ONCE, async (node) => {
    await startMember(network, node)
    await register(node, network)
    onStarted()
    if (++count % 10 === 0) note(`${count} nodes have registered their services`)
  })
}

async function waitFound(
  { formation, signal }: Network,
  { at, service, isHealthy }: { at: DrillNode; service: string; isHealthy: boolean },
): Promise<void> {
  await formation.wait(async () => {
    const { instances } = await command(
      'service.find',
      { service },
      { paths: { socket: at.socket }, signal },
    )
    return instances[0]?.isHealthy === isHealthy ? undefined : JSON.stringify(instances)
  }, `finding ${service} on ${at.name}`)
}

async function idleCosts({ nodes, signal }: Network): Promise<Row[]> {
  const groups = { voter: nodes.slice(0, VOTERS), 'light node': nodes.slice(VOTERS) }
  const rows = Object.entries(groups).flatMap(([role, group]) =>
    COSTS.map((cost) => {
      const read = 'counter' in cost ? cost.counter : cost.gauge
      const mean = (): number => group.reduce((sum, node) => sum + read(node), 0) / group.length
      const begin = (): (() => number) => ('counter' in cost ? rateOf(mean) : mean)
      const name = `${cost.name} of an idle ${role}`
      return { name, unit: cost.unit, samples: [] as number[], begin }
    }),
  )
  for (let sample = 0; sample < SAMPLES; sample++) {
    const begun = rows.map(({ samples, begin }) => ({ samples, end: begin() }))
    await delay(SAMPLE_MS, undefined, { signal })
    for (const { samples, end } of begun) samples.push(end())
  }
  printRows(rows)
  return rows
}

/** Returns the seconds until every other daemon has logged that the victim is away. */
async function unplug(network: Populated, victim: DrillNode): Promise<number> {
  const others = network.nodes.filter((node) => node !== victim)
  const timesAway = (node: DrillNode): number =>
    awayFor(node).filter((id) => id === victim.id).length
  let unaware = others.map((node) => ({ node, before: timesAway(node) }))
  const startedAt = performance.now()
  await victim.pullPlug()
  await network.formation.wait(() => {
    unaware = unaware.filter(({ node, before }) => timesAway(node) <= before)
    return Promise.resolve(unaware.length > 0 ? `${unaware.length} do not know` : undefined)
  }, 'the news of a failure')
  const seconds = (performance.now() - startedAt) / 1_000
  const [service = ''] = servicesOf(victim, network)
  for (const at of others) await waitFound(network, { at, service, isHealthy: false })
  return seconds
}

async function measure(network: Populated): Promise<Row[]> {
  const { first, nodes, hasNamespaces, signal } = network
  if (!hasNamespaces) throw new Error('it needs network namespaces, and so root')
  const victim = nodes.at(-1) ?? first
  // Only the end of each log is kept, so it is read after every step.
  const accused = new Set<string>()
  const noteAccused = (unplugged?: DrillNode): void => {
    for (const id of nodes.flatMap(awayFor)) if (id !== unplugged?.id) accused.add(id)
  }
  await populate(network, noteAccused)
  const settleMs = nodes.length > MESH_NODES ? SETTLE_MS.partialMesh : SETTLE_MS.fullMesh
  const settled = delay(settleMs, undefined, { signal })
  const findAll = async (): Promise<void> => {
    for (const service of nodes.flatMap((node) => servicesOf(node, network))) {
      await waitFound(network, { at: first, service, isHealthy: true })
    }
  }
  await Promise.all([settled, findAll()])
  const costs = await idleCosts(network)
  noteAccused()
  const known = await unplug(network, victim)
  noteAccused(victim)
  const trusted = nodes.length - accused.size
  const failures = [
    { name: 'pulled plug until all know', unit: 's', samples: [known] },
    { name: 'nodes never called away while they ran', unit: 'nodes', samples: [trusted] },
  ]
  printRows(failures)
  return [...costs, ...failures]
}

/** All namespaces share the kernel's table of neighbours, and a full one drops packets. */
function checkSize(count: number): void {
  if (!Number.isInteger(count) || count < NODES.min || count > NODES.max) {
    throw new RangeError(`BENCH_NODES must be from ${NODES.min} to ${NODES.max}, got ${count}`)
  }
  if (Number(readFileSync(NEIGHBOURS_MAX_FILE, 'utf8')) >= count ** 2) return
  throw new Error(`${count} machines need at least ${count ** 2} in ${NEIGHBOURS_MAX_FILE}`)
}

export async function measureServices(count: number, signal: AbortSignal): Promise<object[]> {
  checkSize(count)
  const few = Math.max(Math.round(count / GROWTH), SMALL_NODES_MIN)
  const servicesPerNode = Math.ceil(SERVICES / count)
  const sizeOf = (nodes: number): string =>
    `${nodes} nodes with ${(nodes * servicesPerNode).toLocaleString('en')} services`
  const rowsOf = (machines: number): Promise<Row[]> =>
    inNetwork({ machines, signal }, (network) => measure({ ...network, servicesPerNode }))
  const [large, small] = [await rowsOf(count), await rowsOf(few)]
  return large.map(({ name, unit, samples }, at) =>
    figure(`${name}, ${sizeOf(count)}`, unit, samples, sizeOf(few), small[at]?.samples ?? []),
  )
}
