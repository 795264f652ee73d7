/**
 * What protection costs a guest: its Redis under load, and a loop that only computes, with all of
 * the guest on one to three backups, beside the same guest a moment before or after without any.
 * Epochs come at a fixed pace, or as soon as output waits. Everything is on one machine, so that a
 * backup takes processor time from the guest, which it would not do on a machine of its own.
 */
import { median, spread } from '../../../scripts/statistics.ts'
import type { Child } from '../test/network/child.ts'
import { makeNetworkKit, type NetworkHost, whyNoTap } from '../test/network/network-kit.ts'
import { cpuSecondsOf } from '../../../scripts/processor-time.ts'
import type { LoadCommand, LoadReport } from './kit/redis-load.ts'

const LOAD_MS = 1_500
const BLOCKS = 4
/** Clients that each wait for their answer. */
const CLIENTS = 50
const MEMORY_GIB = 0.25
/** Of guests whose epochs come as soon as it pays. */
const INTERVAL_MS = 50

interface Setting {
  readonly name: string
  readonly backups: number
  readonly intervalMs: number
  readonly isAdaptive: boolean
}

const SETTINGS: readonly Setting[] = [
  ...[25, 50, 100].map((intervalMs) => {
    return { name: `epochs of ${intervalMs} ms`, backups: 1, intervalMs, isAdaptive: false }
  }),
  ...[1, 2, 3].map((backups) => {
    const name = `epochs as needed, ${backups} backup${backups > 1 ? 's' : ''}`
    return { name, backups, intervalMs: INTERVAL_MS, isAdaptive: true }
  }),
]

/** Of one block, with or without backups. */
interface Block {
  readonly answerMs: number
  readonly answers: number
  readonly rounds: number
  /** Processor time of replication, per second, while many clients ask. */
  readonly cpus: number
}

async function measureBlock(
  client: Child<LoadReport>,
  hosts: readonly NetworkHost[],
): Promise<Block> {
  const load = async (clients: number): Promise<LoadReport> => {
    const before = client.told.length
    const command: LoadCommand = { clients, ms: LOAD_MS }
    client.process.send(command)
    return await client.until('report', (told) => told[before])
  }
  // Without QEMU: that is the guest.
  const cpuSeconds = (): number =>
    hosts.reduce((sum, { process }) => sum + cpuSecondsOf(process.pid ?? 0), 0)
  const { answerMs } = await load(1)
  const [seconds, startedAt] = [cpuSeconds(), performance.now()]
  const { perSecond: answers } = await load(CLIENTS)
  const cpus = (cpuSeconds() - seconds) / ((performance.now() - startedAt) / 1_000)
  const { perSecond: rounds } = await load(0)
  return { answerMs, answers, rounds, cpus }
}

async function measure({ backups, intervalMs, isAdaptive }: Setting) {
  await using kit = await makeNetworkKit(intervalMs, 'redis', isAdaptive ? undefined : intervalMs)
  const active = kit.startHost('active', 'active')
  await active.serves()
  const others = Array.from({ length: backups }, (_, at) => kit.startHost(`backup-${at}`, 'backup'))
  for (const backup of others) await backup.first('ready')
  const client = kit.startProgram<LoadReport>(new URL('kit/redis-load.ts', import.meta.url))
  const [ours, peer]: [Block[], Block[]] = [[], []]
  for (let block = 0; block < BLOCKS; block++) {
    await active.protectedBy()
    peer.push(await measureBlock(client, [active, ...others]))
    await active.protectedBy(...others)
    ours.push(await measureBlock(client, [active, ...others]))
  }
  return { ours, peer }
}

export async function bench(): Promise<readonly object[]> {
  const why = whyNoTap()
  if (why !== '') throw new Error(`no network for guests here: ${why}`)
  const figures: object[] = []
  for (const setting of SETTINGS) {
    const { ours, peer } = await measure(setting)
    const add = (name: string, unit: string, of: (block: Block) => number): void => {
      figures.push({
        name: `${setting.name}: ${name}`,
        unit,
        samples: BLOCKS,
        ours: median(ours.map(of)),
        oursSpread: spread(ours.map(of)),
        peerName: 'the same guest without a backup',
        peer: median(peer.map(of)),
      })
    }
    add('an answer to a lone client', 'ms', ({ answerMs }) => answerMs)
    add(`answers to ${CLIENTS} clients`, '1/s', ({ answers }) => answers)
    add('a loop that computes', '1/s', ({ rounds }) => rounds)
    add('processor time per GiB of guest', 's/s', ({ cpus }) => cpus / MEMORY_GIB)
  }
  return figures
}
