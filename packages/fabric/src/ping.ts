import type { Connection, Stream, StreamHandler } from '@libp2p/interface'
import type { Clock, Random, UnixMs } from '@mycelium/interface'
import { INCARNATION_BYTES } from './constants.ts'
import type { Incarnation } from './core/links.ts'
import { answeringRepeatedly, ask, type Exchange } from './exchange.ts'

const PING_BYTES = 32
const UPTIME_OFFSET = PING_BYTES + INCARNATION_BYTES
const TIME_OFFSET = UPTIME_OFFSET + 8

/** The response echoes the request and adds the incarnation ID, uptime and time (ms, int64). */
export const HEARTBEAT: Exchange = {
  protocol: '/mycelium/fabric/heartbeat/1.0',
  requestBytes: PING_BYTES,
  responseBytes: TIME_OFFSET + 8,
}

/**
 * {@link HEARTBEAT} on a stream that stays open. Opening and closing a stream takes three times
 * the packets of the request itself, which is most of an idle node's CPU time.
 */
export const REPEATED_HEARTBEAT: Exchange = {
  ...HEARTBEAT,
  protocol: '/mycelium/fabric/heartbeat/1.1',
  isRepeated: true,
}

/** The open stream of {@link REPEATED_HEARTBEAT} of each connection, while no ping uses it. */
const idleStreams = new WeakMap<Connection, Stream>()

/** libp2p's ping protocol, which every peer supports, including older versions. */
const PING: Exchange = {
  protocol: '/ipfs/ping/1.0.0',
  requestBytes: PING_BYTES,
  responseBytes: PING_BYTES,
}

export interface PingDeps {
  readonly clock: Clock
  readonly random: Random
}

/** A ping's result. A peer without {@link HEARTBEAT} reports neither incarnation nor time. */
export interface Pong {
  readonly roundTripMs: number
  readonly life?: Incarnation
  readonly unixMs?: UnixMs
}

/**
 * Pings over this specific connection. libp2p's own ping uses any connection to the peer and
 * measures only whole milliseconds.
 *
 * Rejects with the underlying error, or with a `TimeoutError` after `timeoutMs`.
 */
export async function pingConnection(
  connection: Connection,
  { clock, random }: PingDeps,
  timeoutMs: number,
): Promise<Pong> {
  const question = random.bytes(PING_BYTES)
  const exchanges = [REPEATED_HEARTBEAT, HEARTBEAT, PING]
  const init = { exchanges, question, timeoutMs, stream: idleStreams.get(connection) }
  idleStreams.delete(connection)
  const { answer, roundTripMs, stream } = await ask(clock, connection, init)
  if (!answer.subarray(0, PING_BYTES).equals(question)) {
    const error = new Error('wrong answer')
    stream?.abort(error)
    throw error
  }
  if (stream !== undefined) {
    idleStreams.get(connection)?.abort(new Error('another ping has opened a stream'))
    idleStreams.set(connection, stream)
  }
  if (answer.length === PING_BYTES) return { roundTripMs }
  const life = {
    name: answer.toString('hex', PING_BYTES, UPTIME_OFFSET),
    startedAt: clock.now() - Number(answer.readBigInt64BE(UPTIME_OFFSET)),
  }
  return { roundTripMs, life, unixMs: Number(answer.readBigInt64BE(TIME_OFFSET)) }
}

/** Returns the handlers of both versions of the heartbeat, by protocol. */
export function heartbeatHandlers(
  clock: Clock,
  { name, startedAt }: Incarnation,
  onPing: (connection: Connection) => void,
): Record<string, StreamHandler> {
  const handler = answeringRepeatedly(HEARTBEAT, (question, connection) => {
    onPing(connection)
    const answer = Buffer.concat([question, Buffer.from(name, 'hex')], HEARTBEAT.responseBytes)
    answer.writeBigInt64BE(BigInt(Math.floor(clock.now() - startedAt)), UPTIME_OFFSET)
    answer.writeBigInt64BE(BigInt(Math.floor(clock.unixMs())), TIME_OFFSET)
    return answer
  })
  return { [REPEATED_HEARTBEAT.protocol]: handler, [HEARTBEAT.protocol]: handler }
}
