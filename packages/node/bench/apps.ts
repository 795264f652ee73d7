/**
 * Measures what real applications cost two machines in namespaces while they are idle. Each stack
 * is deployed alone with default options, used briefly, and left alone. The baseline is an idle
 * nginx. It needs root, and `npm run app-programs`.
 *
 * `BENCH_SECONDS` is the wait before each measurement, and `BENCH_STACKS` lists the stacks.
 */
import type { DrillLan } from '@mycelium/drills/testing'
import { benchKinds, benchNumber } from '@mycelium/test-support/bench-settings'
import { median } from '@mycelium/test-support/statistics'
import { deployStack, prepareStack, type StackName, STACKS } from './apps/stacks.ts'
import { useStack } from './apps/use-stack.ts'
import { type IdleUse, measureIdle, ROLES } from './density/idle-use.ts'
import { figure, type LanFiles, onLan } from './lan/kit.ts'
import { FileServer } from './load/file-server.ts'

const MIB = 2 ** 20
const WAIT_MS = benchNumber('SECONDS', 300) * 1_000
const NAMES = benchKinds(Object.keys(STACKS) as StackName[], 'STACKS')
/** Converts kB/s to GB a day. */
const DAILY = 86_400 / 1e6
const HOST_MEMORY = 'anonymous memory of the active host process'

/** Returns the unit and the samples of each cost. The traffic of the daemons is subtracted. */
function costsOf(use: IdleUse, empty: IdleUse): Map<string, readonly [string, readonly number[]]> {
  const { bytes, written, processor, traffic } = use
  const costs = new Map<string, readonly [string, readonly number[]]>()
  for (const role of ROLES) {
    const { guest, qemu, host } = bytes[role]
    costs.set(`memory, ${role}`, ['MiB', [(guest + qemu + host) / MIB]])
    costs.set(`disk writes, ${role}`, ['GB/day', written[role].map((rate) => rate * DAILY)])
  }
  return costs
    .set(HOST_MEMORY, ['MiB', [bytes.active.anonymous / MIB]])
    .set('traffic', ['kB/s', traffic.map((rate) => rate - median(empty.traffic))])
    .set('CPU time of the host processes', ['ms/s', processor.host])
    .set('CPU time of QEMU', ['ms/s', processor.qemu])
}

async function measure(lan: DrillLan, { folder }: LanFiles): Promise<object[]> {
  const [at] = lan.nodes
  const empty = await measureIdle(lan, [], WAIT_MS / 10)
  const measureAndRemove = async (name: string) => {
    const costs = costsOf(await measureIdle(lan, [name], WAIT_MS), empty)
    // A run takes over an hour, so its figures must outlast a later failure.
    for (const [what, [unit, samples]] of costs)
      console.error(`  ${name}: ${what}: ${median(samples).toFixed(2)} ${unit}`)
    await at.type(['rm', name, '--yes'])
    return costs
  }
  await FileServer.deploy({ lan, folder, name: 'nginx', survive: 'memory' })
  const nginx = await measureAndRemove('nginx')
  const figures: object[] = []
  const hostMebibytes: number[] = []
  for (const name of NAMES) {
    await deployStack(at, name, folder)
    console.error(`${name}: ${await useStack(lan, name)}`)
    const costs = await measureAndRemove(name)
    for (const [what, [unit, samples]] of costs)
      figures.push(figure(`${name}: ${what}`, unit, samples, 'nginx', nginx.get(what)![1]))
    hostMebibytes.push(...costs.get(HOST_MEMORY)![1])
  }
  const [worst, least] = [[Math.max(...hostMebibytes)], nginx.get(HOST_MEMORY)![1]]
  return [...figures, figure(`worst stack: ${HOST_MEMORY}`, 'MiB', worst, 'nginx', least)]
}

export async function bench(): Promise<readonly object[]> {
  // A build blocks this process, which must read the logs of the daemons.
  for (const name of NAMES) await prepareStack(name)
  return await onLan(measure)
}
