/**
 * Measures how the idle cost of a daemon grows with VMs, volumes or members. Each figure is for ten
 * times the usual number, beside the usual number, so a ratio of 10 is linear growth.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import { figure, kilobytesOf, rateOf } from '../lan/kit.ts'
import {
  addMember,
  addVm,
  addVolume,
  hostPidsOf,
  inNetwork,
  megabytesOf,
  type Network,
  VOTERS,
} from './network.ts'

const KINDS = {
  VMs: { usual: 5, add: addVm },
  volumes: { usual: 10, add: addVolume },
  members: { usual: VOTERS, add: addMember },
} as const
const GROWTH = 10
const SETTLE_MS = 10_000
const SAMPLES = 3
const SAMPLE_MS = 5_000

const ROWS = [
  { key: 'cpu', name: "CPU time of a voter's daemon", unit: 'ms/s' },
  { key: 'memory', name: 'its resident memory', unit: 'MB' },
  { key: 'traffic', name: 'traffic of its machine', unit: 'kB/s' },
  { key: 'status', name: 'mycelium status', unit: 'ms' },
  { key: 'ps', name: 'mycelium ps', unit: 'ms' },
  { key: 'hosts', name: 'CPU time of all host processes', unit: 'ms/s' },
] as const

type Samples = Record<(typeof ROWS)[number]['key'], number[]>

/** Takes the mean of the voters, because the leader has more to do than the others. */
async function measure(network: Network): Promise<Samples> {
  const { first, formation, signal } = network
  const mean = (read: (node: Network['first']) => number): number =>
    formation.nodes.reduce((sum, node) => sum + read(node), 0) / VOTERS
  const samples: Samples = { cpu: [], memory: [], traffic: [], status: [], ps: [], hosts: [] }
  const hostPids = await hostPidsOf(network)
  await delay(SETTLE_MS, undefined, { signal })
  for (let sample = 0; sample < SAMPLES; sample++) {
    const cpu = rateOf(() => mean(({ pid = 0 }) => 1_000 * cpuSecondsOf(pid)))
    const traffic = rateOf(() => mean(kilobytesOf))
    const hosts = rateOf(() => hostPids.reduce((sum, pid) => sum + 1_000 * cpuSecondsOf(pid), 0))
    await delay(SAMPLE_MS, undefined, { signal })
    samples.cpu.push(cpu())
    samples.hosts.push(hosts())
    samples.traffic.push(traffic())
    samples.memory.push(mean((node) => megabytesOf(node, 'VmRSS')))
  }
  for (let sample = 0; sample < SAMPLES; sample++) {
    for (const command of ['status', 'ps'] as const) {
      const startedAt = performance.now()
      await first.type([command])
      samples[command].push(performance.now() - startedAt)
    }
  }
  return samples
}

export async function measureGrowth(
  kind: keyof typeof KINDS,
  signal: AbortSignal,
): Promise<object[]> {
  const { usual, add } = KINDS[kind]
  const many = GROWTH * usual
  const machines = kind === 'members' ? many : VOTERS
  return await inNetwork({ machines, signal }, async (network) => {
    if (!network.hasNamespaces) throw new Error('it needs network namespaces, and so root')
    const grow = async (from: number, to: number): Promise<Samples> => {
      for (let index = from; index < to; index++) await add(network, index)
      console.error(`${to} ${kind} are ready`)
      return await measure(network)
    }
    const [small, large] = [await grow(0, usual), await grow(usual, many)]
    return ROWS.filter(({ key }) => key !== 'hosts' || kind === 'VMs').map(({ key, name, unit }) =>
      figure(`${name}, ${many} ${kind}`, unit, large[key], `${usual} ${kind}`, small[key]),
    )
  })
}
