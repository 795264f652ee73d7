/**
 * Measures the cost of protection for Redis under load and for a CPU-bound loop, with one or three
 * standbys against none. Checkpoints are taken at a fixed interval, or as soon as output waits.
 * Everything runs on one machine, so standbys take CPU time from the guest, unlike in production.
 *
 * The lower bound for a response is what QEMU alone adds: the time to pause and save its devices.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { median, spread } from '@mycelium/test-support/statistics'
import type { Child } from '../test/network/child.ts'
import {
  makeNetworkKit,
  type NetworkHost,
  startBare,
  startProgram,
  whyNoTap,
} from '../test/network/network-kit.ts'
import { cpuSecondsOf } from '@mycelium/test-support/cpu-time'
import type { BareCommand, BareReport } from './kit/bare-guest.ts'
import { boot, prepareGuestHost, startGuest } from './kit/guest.ts'
import type { LoadCommand, LoadReport } from './kit/redis-load.ts'

const LOAD = new URL('kit/redis-load.ts', import.meta.url)
const LOAD_MS = 1_000
/** The number of clients, each with one request in flight. */
const CLIENTS = 50
/** The rounds per response of a guest that only computes. They take about half a second. */
const SILENT_ROUNDS = 50
const PAUSES = 300
/** The checkpoint interval on a LAN for a guest with no waiting output. */
const EPOCH_MS = 50
const MEMORY_GIB = 0.25

const PEER_NAME = 'the same guest without a standby'

interface Setting {
  readonly name: string
  readonly standbys: number
  /** The checkpoint interval. If absent, the default for VMs applies. */
  readonly intervalMs?: number
  readonly blocks: number
}

/** Many blocks are needed, because a shared machine's speed varies by more than the overhead. */
const USUAL: Setting = { name: 'epochs as needed, 1 standby', standbys: 1, blocks: 25 }
const SETTINGS: readonly Setting[] = [
  USUAL,
  { name: 'epochs as needed, 3 standbys', standbys: 3, blocks: 2 },
  { name: 'epochs of 50 ms', standbys: 1, intervalMs: 50, blocks: 2 },
]

/** The results of one block, with or without standbys. */
interface Block {
  readonly answerMs: number
  readonly answers: number
  readonly rounds: number
  readonly silentRounds: number
  /** The CPU time that replication uses per second, under load from many clients. */
  readonly cpus: number
}

async function measureBlock(
  client: Child<LoadReport>,
  hosts: readonly NetworkHost[],
): Promise<Block> {
  const load = (clients: number, rounds = 1): Promise<LoadReport> =>
    client.ask({ clients, ms: LOAD_MS, rounds } satisfies LoadCommand)
  // QEMU's CPU time is excluded, because it belongs to the guest.
  const cpuSeconds = (): number =>
    hosts.reduce((sum, { process }) => sum + cpuSecondsOf(process.pid ?? 0), 0)
  const { answerMs } = await load(1)
  const [seconds, startedAt] = [cpuSeconds(), performance.now()]
  const { perSecond: answers } = await load(CLIENTS)
  const cpus = (cpuSeconds() - seconds) / ((performance.now() - startedAt) / 1_000)
  const { perSecond: rounds } = await load(0)
  const { perSecond: silentRounds } = await load(0, SILENT_ROUNDS)
  return { answerMs, answers, rounds, silentRounds, cpus }
}

async function measure({ standbys, intervalMs, blocks }: Setting) {
  await using kit = await makeNetworkKit(intervalMs, 'redis', intervalMs)
  const active = kit.startHost('active', 'active')
  await active.serves()
  const others = Array.from({ length: standbys }, (_, at) =>
    kit.startHost(`standby-${at}`, 'standby'),
  )
  for (const standby of others) await standby.first('ready')
  const client = kit.startProgram<LoadReport>(LOAD)
  const [ours, peer]: [Block[], Block[]] = [[], []]
  for (let block = 0; block < blocks; block++) {
    await active.protectedBy()
    peer.push(await measureBlock(client, [active, ...others]))
    await active.protectedBy(...others)
    ours.push(await measureBlock(client, [active, ...others]))
  }
  return { ours, peer }
}

/** Measures an idle guest's pause with no copying: until its devices are saved, and in total. */
async function measureQemu(): Promise<{ readonly savedMs: number; readonly pauseMs: number }> {
  const load = { memoryMebibytes: 1, pagesPerTick: 0, tickMs: 100 }
  const init = { role: 'run', memoryBytes: MEMORY_GIB * 2 ** 30, load } as const
  await using guest = await startGuest(await prepareGuestHost(), init)
  await boot(guest, 1)
  const [saves, pauses]: [number[], number[]] = [[], []]
  for (let pause = 0; pause < PAUSES; pause++) {
    await delay(2)
    const startedAt = performance.now()
    await guest.qemu.stopAndSaveState().state
    saves.push(performance.now() - startedAt)
    await guest.qemu.cont()
    pauses.push(performance.now() - startedAt)
  }
  return { savedMs: median(saves), pauseMs: median(pauses) }
}

/** Computes the results if finding, sending and acknowledging pages took no time. */
async function floorsOf(peer: readonly Block[]): Promise<readonly object[]> {
  const { savedMs, pauseMs } = await measureQemu()
  const answerMs = median(peer.map((block) => block.answerMs))
  const answers = median(peer.map((block) => block.answers))
  const floor = (name: string, unit: string, ours: number, bare: number): object => {
    const figure = { name: `floor, by QEMU's pause alone: ${name}`, unit, samples: PAUSES }
    return { ...figure, ours, oursSpread: 0, peerName: PEER_NAME, peer: bare }
  }
  const roundMs = (CLIENTS * 1_000) / answers + pauseMs
  return [
    floor('an answer to a lone client', 'ms', answerMs + savedMs, answerMs),
    floor(`answers to ${CLIENTS} clients`, '1/s', (CLIENTS * 1_000) / roundMs, answers),
  ]
}

/** Measures what pauses alone cost a computing guest, including lost CPU and emulator caches. */
async function floorOfComputing(): Promise<object> {
  await using bare = startBare<BareReport>(new URL('kit/bare-guest.ts', import.meta.url))
  await bare.until('service', ([ready]) => ready)
  await using client = startProgram<LoadReport>(bare, 'redis', LOAD)
  const compute = async (): Promise<number> =>
    (await client.ask({ clients: 0, ms: LOAD_MS } satisfies LoadCommand)).perSecond
  const [paused, peer]: [number[], number[]] = [[], []]
  for (let block = 0; block < USUAL.blocks; block++) {
    peer.push(await compute())
    const pauses: BareCommand = { type: 'pause', everyMs: EPOCH_MS, ms: LOAD_MS }
    const [rounds] = await Promise.all([compute(), bare.ask(pauses)])
    paused.push(rounds)
  }
  return {
    name: `floor, by QEMU's pause alone, each ${EPOCH_MS} ms: a loop that computes`,
    ...{ unit: '1/s', samples: USUAL.blocks, ours: median(paused), oursSpread: spread(paused) },
    ...{ peerName: 'the same guest without pauses', peer: median(peer) },
  }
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
        samples: setting.blocks,
        ours: median(ours.map(of)),
        oursSpread: spread(ours.map(of)),
        peerName: PEER_NAME,
        peer: median(peer.map(of)),
      })
    }
    add('an answer to a lone client', 'ms', ({ answerMs }) => answerMs)
    add(`answers to ${CLIENTS} clients`, '1/s', ({ answers }) => answers)
    add('a loop that computes, and answers after each round', '1/s', ({ rounds }) => rounds)
    add('a loop that only computes', '1/s', ({ silentRounds }) => silentRounds)
    add('processor time per GiB of guest', 's/s', ({ cpus }) => cpus / MEMORY_GIB)
    if (setting === USUAL) figures.push(...(await floorsOf(peer)), await floorOfComputing())
  }
  return figures
}
