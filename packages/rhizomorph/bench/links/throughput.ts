/** Measures throughput without faults. */
import { runNativeBenchmark } from '@mycelium/test-support/native-build'
import { createNodeCertificate } from '../../src/self-signed-certificate.ts'
import { measureIperf3 } from './iperf3.ts'
import { sharedNow, type TransferOrder } from './orders.ts'
import type { PlainOrder, PlainReport } from './plain.ts'
import { Program } from './program.ts'
import { rateBetween, rateOf, settledAfterMs } from './rates.ts'
import { Ends, Setting } from './setting.ts'

const PLAIN = new URL('plain.ts', import.meta.url)
const MESSAGE_BYTES: number = 1024 * 1024
/** The warm-up time, after which a connection has reached its full speed. */
const SKIPPED_MS = 1_000
const SUM_SHARE = 0.9

/** Returns a transfer of whole messages that takes `seconds` at `megabits` Mbit/s. */
function transferOf(megabits: number, seconds: number): TransferOrder {
  const messages = Math.ceil((megabits * 1e6 * seconds) / 8 / MESSAGE_BYTES)
  return { bytes: messages * MESSAGE_BYTES, messageBytes: MESSAGE_BYTES, isHashed: false }
}

/** Returns the throughput of a new channel over the given links, in Mbit/s. */
async function measureChannel(
  setting: Setting,
  {
    links,
    megabits,
    seconds,
  }: Record<'megabits' | 'seconds', number> & {
    readonly links: readonly number[]
  },
): Promise<number> {
  await setting.open(setting.paths(links))
  const { deliveries } = await setting.ends.transfer(transferOf(megabits, seconds))
  return rateOf(deliveries, SKIPPED_MS)
}

/** Throughput samples in Mbit/s, one per block of the benchmark. */
export interface Compared {
  readonly ours: number[]
  readonly peer: number[]
}

interface Extent {
  readonly blocks: number
  readonly seconds: number
}

/** Compares a channel with iperf3 over the same link. */
export async function besideIperf3(
  megabits: number,
  { blocks, seconds }: Extent,
): Promise<Compared> {
  await using setting = await Setting.create([megabits])
  const compared: Compared = { ours: [], peer: [] }
  for (let block = 0; block < blocks; block++) {
    compared.ours.push(await measureChannel(setting, { links: [0], megabits, seconds }))
    compared.peer.push(await measureIperf3(setting.network, { link: 0, seconds }))
  }
  return compared
}

/** Compares a channel over several links with one over a single link. Speeds are in Mbit/s. */
export async function besideOne(
  { several, one }: { readonly several: readonly number[]; readonly one: number },
  { blocks, seconds }: Extent,
): Promise<Compared> {
  await using setting = await Setting.create([...several, one])
  const compared: Compared = { ours: [], peer: [] }
  const all = { links: [...several.keys()], megabits: sum(several), seconds }
  const single = { links: [several.length], megabits: one, seconds }
  for (let block = 0; block < blocks; block++) {
    compared.ours.push(await measureChannel(setting, all))
    compared.peer.push(await measureChannel(setting, single))
  }
  return compared
}

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0)
}

/**
 * Adds a second link of the same speed during a transfer. Returns the milliseconds until throughput
 * reaches 90% of both links, or `Infinity` if it never does.
 */
export async function addLink(megabits: number, seconds: number): Promise<number> {
  await using setting = await Setting.create([megabits, megabits])
  const { ends } = setting
  await setting.open(setting.paths([0]))
  const half = ends.receiver.told('half')
  const transferred = ends.transfer(transferOf(megabits, 2 * seconds))
  await half
  const fromMs = sharedNow()
  await ends.sender.ask({ kind: 'set-paths', paths: setting.paths() })
  const [{ deliveries }] = await Promise.all([transferred, ends.untilLinksUp(2)])
  const before = rateBetween(deliveries, { fromMs: fromMs - SKIPPED_MS, toMs: fromMs })
  const both = 2 * SUM_SHARE * before
  return settledAfterMs(deliveries, { fromMs, toMs: Infinity, megabits: both })
}

/** Loopback samples, one per block of the benchmark. */
export interface LoopbackSeries {
  /** The throughput in MB/s. */
  readonly megabytes: number[]
  /** The CPU seconds that both ends together use per GiB. */
  readonly processorSeconds: number[]
}

/**
 * Measures loopback throughput of a one-link channel, a bare socket and a TLS socket. `sealed` is
 * the upper bound in MB/s, where only the cipher and the socket take time.
 */
export async function measureLoopback({
  blocks,
  bytes,
}: {
  readonly blocks: number
  readonly bytes: number
}): Promise<
  Record<'channel' | 'socket' | 'tls', LoopbackSeries> & { readonly sealed: readonly number[] }
> {
  await using ends = await Ends.create()
  await ends.open([{ host: '127.0.0.1', port: ends.port }])
  const config = createNodeCertificate('plain')
  await using sender = new Program<PlainOrder>(PLAIN, config)
  await using receiver = new Program<PlainOrder>(PLAIN, config)
  const plain = async (isEncrypted: boolean): Promise<number> => {
    const order = { kind: 'listen', isEncrypted, bytes } as const
    const { port } = await sender.ask<{ readonly port: number }>(order)
    const report = await receiver.ask<PlainReport>({ kind: 'receive', isEncrypted, port })
    if (report.bytes !== bytes) throw new Error(`${report.bytes} of ${bytes} bytes came`)
    return report.bytes / 1e3 / report.ms
  }
  const channel = async (): Promise<number> => {
    const order = { bytes, messageBytes: MESSAGE_BYTES, isHashed: false }
    return rateOf((await ends.transfer(order)).deliveries, 0) / 8
  }
  const series = {
    channel: { megabytes: [], processorSeconds: [] } as LoopbackSeries,
    socket: { megabytes: [], processorSeconds: [] } as LoopbackSeries,
    tls: { megabytes: [], processorSeconds: [] } as LoopbackSeries,
  }
  const sealed: number[] = []
  const measure = async (
    { megabytes, processorSeconds }: LoopbackSeries,
    pair: readonly Pick<Program<never>, 'processorMs'>[],
    run: () => Promise<number>,
  ): Promise<void> => {
    const processorMs = (): number => sum(pair.map((program) => program.processorMs()))
    const before = processorMs()
    megabytes.push(await run())
    processorSeconds.push((processorMs() - before) / 1e3 / (bytes / 2 ** 30))
  }
  for (let block = 0; block < blocks; block++) {
    await measure(series.channel, [ends.sender, ends.receiver], channel)
    await measure(series.socket, [sender, receiver], async () => await plain(false))
    await measure(series.tls, [sender, receiver], async () => await plain(true))
    const report = await runNativeBenchmark<{ readonly megabytes: number }>(
      'sealed_socket',
      bytes / 2 ** 20,
    )
    sealed.push(report.megabytes)
  }
  return { ...series, sealed }
}
