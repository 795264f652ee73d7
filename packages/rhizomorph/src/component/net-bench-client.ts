/**
 * Implements `mycelium bench net`: it measures a channel over each link and over all links, and one
 * plain TCP connection for comparison.
 */
import { once } from 'node:events'
import { addAbortSignal } from 'node:stream'
import type { BulkChannel, NodeId, Random } from '@mycelium/interface'
import { openSocket } from '@mycelium/interface/net'
import { pause } from '@mycelium/interface/system'
import type { LinkedChannel } from '../linked-channel.ts'
import type { NodeChannels } from '../node-types.ts'
import { NetBenchError } from './errors.ts'
import { COUNT, ECHO, LISTEN, NONCE_BYTES, PURPOSE } from './net-bench.ts'

const MESSAGE_BYTES = 256 * 1024
/** The bytes that may be under way at first. The limit grows by each byte that has arrived. */
const UNDER_WAY_BYTES = 2 * 2 ** 20
/** The number of sequential round trips measured before the load. */
const ROUNDS = 21
/** The warm-up before each measurement, for TCP slow start and JIT compilation. */
const WARM_MS = 250
/** How long links may take to come up. */
const LINKS_MS = 2_000

export interface NetBenchRow {
  /** `link`: one of them alone. `all`: a channel over all. `tcp`: a plain connection. */
  readonly kind: 'link' | 'all' | 'tcp'
  readonly name: string
  readonly bytesPerSecond: number
  /** The median round-trip time before the load. For `tcp`, the time of the handshake. */
  readonly roundTripMs: number
}

/**
 * Runs each measurement for `seconds`. Rejects like {@link BulkChannelProvider.open}, or with
 * `ERR_NODE_NET_BENCH`.
 */
export async function benchNet(
  { channels, random }: { readonly channels: NodeChannels; readonly random: Random },
  { node, seconds, signal }: { node: NodeId; seconds: number; signal: AbortSignal },
): Promise<NetBenchRow[]> {
  const rows: NetBenchRow[] = []
  const all = await channels.open(node, PURPOSE, { signal })
  let names: readonly string[]
  try {
    await untilLinksStay(all, signal)
    names = all.links().map(({ name }) => name)
    const client = new ControlClient(all)
    const plain = await measurePlain(all, client, { random, seconds, signal })
    if (plain !== undefined) rows.push({ kind: 'tcp', ...plain })
    const name = `${names.length} ${names.length === 1 ? 'link' : 'links'}`
    rows.push({ kind: 'all', name, ...(await measure(all, client, seconds)) })
  } finally {
    await all.close({ signal })
  }
  for (const name of names) {
    const channel = await channels.open(node, PURPOSE, { signal, link: name })
    try {
      rows.push({
        kind: 'link',
        name,
        ...(await measure(channel, new ControlClient(channel), seconds)),
      })
    } finally {
      await channel.close({ signal })
    }
  }
  return rows
}

/** Waits until the number of links has been stable for a while. */
async function untilLinksStay(channel: LinkedChannel, signal: AbortSignal): Promise<void> {
  const end = performance.now() + LINKS_MS
  let [count, since] = [channel.links().length, performance.now()]
  while (performance.now() < Math.min(end, since + LINKS_MS / 4)) {
    await pause(20, signal)
    signal.throwIfAborted()
    const now = channel.links().length
    if (now !== count) [count, since] = [now, performance.now()]
  }
}

async function measure(
  channel: BulkChannel,
  client: ControlClient,
  seconds: number,
): Promise<Pick<NetBenchRow, 'bytesPerSecond' | 'roundTripMs'>> {
  await sendFor(channel, WARM_MS)
  const times: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const start = performance.now()
    await client.ask(Uint8Array.of(ECHO, round))
    times.push(performance.now() - start)
  }
  times.sort((one, other) => one - other)
  const bytesPerSecond = await sendFor(channel, seconds * 1_000)
  return { bytesPerSecond, roundTripMs: times[ROUNDS >> 1] ?? NaN }
}

/** @returns bytes per second, measured until the last byte has arrived */
async function sendFor(channel: BulkChannel, ms: number): Promise<number> {
  const message = new Uint8Array(MESSAGE_BYTES)
  const start = performance.now()
  let [sent, arrived] = [0, 0]
  let wake = (): void => {}
  const onReleased = (): void => {
    arrived += MESSAGE_BYTES
    wake()
  }
  while (performance.now() < start + ms) {
    // A slow link would take a minute to empty the channel's whole buffer.
    if (sent - arrived > UNDER_WAY_BYTES + arrived) {
      await new Promise<void>((resolve) => (wake = resolve))
      continue
    }
    await channel.send(message, { onReleased })
    sent += MESSAGE_BYTES
  }
  await channel.flush()
  return (1_000 * sent) / (performance.now() - start)
}

/** Measures plain TCP to the host of the first direct link. Returns `undefined` without one. */
async function measurePlain(
  channel: LinkedChannel,
  client: ControlClient,
  init: { readonly random: Random; readonly seconds: number; readonly signal: AbortSignal },
): Promise<Omit<NetBenchRow, 'kind'> | undefined> {
  const address = channel
    .links()
    .map(({ name }) => /^\[?([^\]/]+)\]?:\d+$/.exec(name)?.[1])
    .find((found) => found !== undefined)
  if (address === undefined) return undefined
  const nonce = init.random.bytes(NONCE_BYTES)
  const port = asNumber(await client.ask(Uint8Array.of(LISTEN, ...nonce)))
  if (port === 0) throw new NetBenchError('the node is busy with other benchmarks')
  const begunAt = performance.now()
  const fail = (cause: unknown): never => {
    throw new NetBenchError('the plain connection broke', { cause })
  }
  const socket = await openSocket({ host: address, port, noDelay: true }, init).catch(fail)
  if (init.signal) addAbortSignal(init.signal, socket)
  const failed = once(socket, 'error').then(([error]) => fail(error))
  failed.catch(() => {}) // handled below if it happens during a wait
  // Its handshake is one round trip.
  const roundTripMs = performance.now() - begunAt
  socket.write(nonce)
  const chunk = new Uint8Array(MESSAGE_BYTES)
  /** @returns how many bytes have arrived since the beginning */
  const writeFor = async (ms: number): Promise<number> => {
    const end = performance.now() + ms
    while (performance.now() < end) {
      if (!socket.write(chunk)) await Promise.race([once(socket, 'drain'), failed])
    }
    return asNumber(await client.ask(Uint8Array.of(COUNT)))
  }
  const before = await writeFor(WARM_MS)
  const start = performance.now()
  const arrived = (await writeFor(init.seconds * 1_000)) - before
  const elapsed = (performance.now() - start) / 1_000
  socket.destroy()
  return { name: `${address}:${port}`, bytesPerSecond: arrived / elapsed, roundTripMs }
}

/** Sends control messages and reads their responses in order. */
class ControlClient {
  readonly #channel: BulkChannel
  readonly #answers: AsyncIterator<{ readonly bytes: Uint8Array }>

  constructor(channel: BulkChannel) {
    this.#channel = channel
    this.#answers = channel.receive()
  }

  async ask(question: Uint8Array): Promise<Uint8Array> {
    await this.#channel.send(question, { priority: 'control' })
    const next = await this.#answers.next()
    if (next.done === true) throw new NetBenchError('the node ended the measurement')
    return Uint8Array.from(next.value.bytes)
  }
}

function asNumber(bytes: Uint8Array): number {
  if (bytes.byteLength !== 8) throw new NetBenchError('the node sent an invalid response')
  return new DataView(bytes.buffer).getFloat64(0)
}
