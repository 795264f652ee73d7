/**
 * Measures channel throughput and the cost of link failures over shaped links between two network
 * namespaces. It compares with iperf3, bare loopback sockets and the specification's limits. It
 * needs Linux and root.
 */
import { median, spread } from '@mycelium/test-support/statistics'
import { EXIT_MACHINE_LACKS } from '@mycelium/test-support/system'
import { breakAll, breakOne, breakRelay, type FaultReport } from './links/faults.ts'
import { whyNoIperf3 } from './links/iperf3.ts'
import { stopReceiver } from './links/memory.ts'
import { whyNoShapedNetwork } from '@mycelium/test-support/shaped-network'
import { addLink, besideIperf3, besideOne, measureLoopback } from './links/throughput.ts'

const THROUGHPUT = { blocks: 5, seconds: 4 } as const
const LOOPBACK = { blocks: 7, bytes: 2 ** 30 } as const
const FAULT_SAMPLES = 3
const ADD_SECONDS = 4
const THREE = { megabits: [200, 200, 200], bytes: 2 ** 30 } as const
const TWO = { megabits: [200, 200], bytes: 2 ** 28 } as const
const OUTAGE_MS = 3_000
const STOPPED_BYTES: number = 2 ** 28
/** The capacity of both ends for bulk messages, which is 15/16 of each default buffer. */
const FULL_BYTES: number = 2 * 60 * 2 ** 20

/** The limits that the specification sets. */
const GAP_MS_MAX = 300
const RECOVERY_MS_MAX = 1_000
const ADDED_MS_MAX = 2_000
const BOUND = 'the bound'

type Samples = readonly number[]
interface Peer {
  readonly peerName: string
  readonly peers: Samples
}

export async function bench(): Promise<readonly object[]> {
  const lack = whyNoShapedNetwork() || whyNoIperf3()
  if (lack !== '') {
    console.error(`bench: ${lack}`)
    process.exit(EXIT_MACHINE_LACKS)
  }
  return [
    ...(await measureThroughput()),
    ...(await measureLoopbacks()),
    ...(await measureFaults()),
    ...(await measureStopped()),
  ]
}

async function measureThroughput(): Promise<readonly object[]> {
  say('throughput')
  const iperf3 = await besideIperf3(1_000, THROUGHPUT)
  const equal = await besideOne({ several: [200, 200], one: 200 }, THROUGHPUT)
  const unequal = await besideOne({ several: [100, 400], one: 500 }, THROUGHPUT)
  const added = await repeat(async () => await addLink(200, ADD_SECONDS))
  const of = (name: string, { ours, peer }: typeof equal, peerName: string): object =>
    figure(name, 'Mbit/s', ours, { peerName, peers: peer })
  return [
    of('one link of 1 Gbit/s', iperf3, 'iperf3'),
    of('two links of 200 Mbit/s', equal, 'one of them'),
    of('links of 100 and 400 Mbit/s', unequal, 'one of 500 Mbit/s'),
    bounded('a second link is added: until 0.9 of both', added, ADDED_MS_MAX),
  ]
}

async function measureLoopbacks(): Promise<readonly object[]> {
  say('loopback')
  const { channel, socket, tls, sealed } = await measureLoopback(LOOPBACK)
  const beside = (peerName: string, peers: Samples): object =>
    figure('loopback', 'MB/s', channel.megabytes, { peerName, peers })
  return [
    beside('node:net', socket.megabytes),
    beside('node:tls', tls.megabytes),
    beside('AES-GCM over a bare socket, C++', sealed),
    figure('loopback: CPU time of both ends', 's per GiB', channel.processorSeconds, {
      peerName: 'node:tls',
      peers: tls.processorSeconds,
    }),
  ]
}

async function measureFaults(): Promise<readonly object[]> {
  const figures: object[] = []
  const kinds: readonly [string, () => Promise<FaultReport>][] = [
    ['one of three links is reset', async () => await breakOne('reset', THREE)],
    ['one of three links is silent', async () => await breakOne('drop', THREE)],
    ['one of two links: its relay is killed', async () => await breakRelay('kill', TWO)],
    ['one of two links: its relay changes bits', async () => await breakRelay('spoil', TWO)],
  ]
  for (const [name, run] of kinds) {
    say(name)
    const reports = await repeat(run)
    const gaps = reports.map(({ gapMs }) => gapMs)
    const recoveries = reports.map(({ recoveryMs }) => recoveryMs)
    figures.push(
      bounded(`${name}: longest gap at the receiver`, gaps, GAP_MS_MAX),
      bounded(`${name}: until 0.9 of what is left`, recoveries, RECOVERY_MS_MAX),
    )
  }
  for (const fault of ['reset', 'drop'] as const) {
    const name = `three links are ${fault === 'reset' ? 'reset' : 'silent'} for 3 s, then one works`
    say(name)
    const waits = await repeat(async () => {
      return await breakAll(fault, { ...THREE, bytes: TWO.bytes, outageMs: OUTAGE_MS })
    })
    const peer = { peerName: 'the outage', peers: [OUTAGE_MS] }
    figures.push(figure(`${name}: until the next message`, 'ms', waits, peer))
  }
  return figures
}

async function measureStopped(): Promise<readonly object[]> {
  say('a receiver that does not read')
  const reports = await repeat(async () => await stopReceiver(STOPPED_BYTES, FULL_BYTES))
  return (['sender', 'receiver'] as const).map((end) =>
    figure(
      `a receiver that does not read: memory of the ${end}`,
      'MB',
      reports.map(({ fullMegabytes }) => fullMegabytes[end]),
      { peerName: 'idle', peers: reports.map(({ idleMegabytes }) => idleMegabytes[end]) },
    ),
  )
}

async function repeat<Result>(run: () => Promise<Result>): Promise<Result[]> {
  const results: Result[] = []
  for (let sample = 0; sample < FAULT_SAMPLES; sample++) {
    results.push(await run())
    say(JSON.stringify(results.at(-1)))
  }
  return results
}

function bounded(name: string, ours: Samples, bound: number): object {
  return figure(name, 'ms', ours, { peerName: BOUND, peers: [bound] })
}

function figure(name: string, unit: string, ours: Samples, { peerName, peers }: Peer): object {
  const samples = ours.length
  const [middle, peer] = [median(ours), median(peers)]
  return { name, unit, samples, ours: middle, oursSpread: spread(ours), peerName, peer }
}

function say(text: string): void {
  console.error(text)
}
