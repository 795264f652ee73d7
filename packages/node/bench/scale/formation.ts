/**
 * Measures how long three new machines take to become a network, from the first command on. The
 * commands are those of a user, and are typed one after another without a pause.
 */
import type { DrillNode } from '@mycelium/drills/testing'
import { figure } from '../lan/kit.ts'
import { type Network, onNewMachines, VOTERS } from './network.ts'

const SAMPLES = 3

/** The seconds from the first command until each event. */
interface Sample {
  readonly firstWrite: number
  readonly allWrite: number
  readonly allVote: number
}

async function write(node: DrillNode): Promise<void> {
  await node.type(['status', '--wait'])
  await node.type(['kv', 'put', node.name, 'written'])
}

async function form({ first, nodes, formation }: Network): Promise<Sample> {
  const startedAt = performance.now()
  const seconds = (): number => (performance.now() - startedAt) / 1_000
  const others = nodes.slice(1)
  await first.found('bench')
  first.up()
  await write(first)
  const firstWrite = seconds()
  for (const node of others) {
    await node.join(await first.type(['token', 'create']))
    node.up()
  }
  for (const node of others) await write(node)
  const allWrite = seconds()
  await formation.waitVoters()
  return { firstWrite, allWrite, allVote: seconds() }
}

export async function measureFormation(signal: AbortSignal): Promise<object[]> {
  const samples: Sample[] = []
  while (samples.length < SAMPLES) {
    samples.push(await onNewMachines({ machines: VOTERS, signal }, form))
  }
  const of = (key: keyof Sample): number[] => samples.map((sample) => sample[key])
  const baseline = ['the first accepts one', of('firstWrite')] as const
  return [
    figure('three new nodes accept a write', 's', of('allWrite'), ...baseline),
    figure('three new nodes vote', 's', of('allVote'), ...baseline),
  ]
}
