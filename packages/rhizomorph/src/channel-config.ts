import { checkRealRange, type Clock, type NodeId, type Random } from '@mycelium/interface'
import type { FramePacer } from './channel-link.ts'
import { STRATEGIES, type Strategy } from './core/link-scheduler.ts'
import { windowBytes } from './core/session-lanes.ts'
import { BUFFER_BYTES_MIN } from './core/session-constants.ts'

/**
 * Returns for how many milliseconds a link of a channel may be silent before it is pinged, or
 * undefined for a ping every `keepAliveMs`. It suits peers whose machines are watched otherwise.
 *
 * Below `silenceMs`, a silent link is dropped as soon as without it. From `silenceMs` on, the time
 * counts from the first ping. A message without an acknowledgment causes a ping at once.
 */
export type IdleKeepAliveRule = (channel: {
  readonly remote: NodeId
  readonly purpose: string
}) => number | undefined

/** What a channel gets from its provider. */
export interface ChannelDeps {
  readonly clock: Clock
  readonly random: Random
  readonly paceFrames?: FramePacer
  readonly idleKeepAlive?: IdleKeepAliveRule | undefined
}

/** The limits and timeouts of a channel. Both ends use the smaller of their size limits. */
export interface ChannelInit {
  /**
   * The maximum message size in bytes, at most 15/16 of the buffer. The receiver holds a whole
   * message in memory while it arrives.
   *
   * @default 16_777_216
   */
  readonly messageBytesMax?: number
  /**
   * The maximum of unacknowledged bytes at the sender, and of unread bytes at the receiver. About
   * one bandwidth-delay product keeps a link busy; more only delays back-pressure.
   *
   * @default 67_108_864
   */
  readonly bufferBytesMax?: number
  /**
   * The ping interval, in milliseconds.
   * @default 1_000
   */
  readonly keepAliveMs?: number
  /**
   * How long a link may be silent before it is dropped, at least 2 x `keepAliveMs`. A shorter time
   * detects a dead link sooner; a longer one tolerates a paused peer.
   *
   * @default 5_000
   */
  readonly silenceMs?: number
  /**
   * How long a session survives without any link. It keeps its memory meanwhile.
   *
   * @default 30_000
   */
  readonly graceMs?: number
  /**
   * If true, the opener gives up a session without links as soon as every address of the peer
   * refuses connections, which suggests that its process has exited. If false, a firewall that
   * refuses connections for a while is tolerated.
   *
   * @default false
   */
  readonly isRefusalFinal?: boolean
  /**
   * The timeout for one connection, including its handshake.
   * @default 5_000
   */
  readonly connectMs?: number
  /**
   * The first reconnect delay, half of it random. It doubles after each failure.
   * @default 10
   */
  readonly backoffMs?: number
  /**
   * The delay before a failed path is retried while other links work, half of it random. It grows
   * by half after each failure, up to a minute.
   *
   * @default 5_000
   */
  readonly retryMs?: number
  /**
   * How a link is chosen for each fragment: by earliest expected arrival (`adaptive`), by weight,
   * by fewest fragments in flight, by round-trip time, or two links at once.
   * @default 'adaptive'
   */
  readonly strategy?: Strategy
  /**
   * The cap on `backoffMs`, and so on the time to notice a healed network.
   * @default 1_000
   */
  readonly backoffMsMax?: number
  /**
   * The most channels that a provider has accepted at once. Further ones are refused. Each may hold
   * two buffers.
   * @default 256
   */
  readonly sessionsMax?: number
}

export type ChannelConfig = Required<ChannelInit>

const DEFAULTS: ChannelConfig = Object.freeze({
  messageBytesMax: 16 * 1024 * 1024,
  bufferBytesMax: 64 * 1024 * 1024,
  keepAliveMs: 1_000,
  silenceMs: 5_000,
  graceMs: 30_000,
  isRefusalFinal: false,
  connectMs: 5_000,
  backoffMs: 10,
  backoffMsMax: 1_000,
  retryMs: 5_000,
  strategy: 'adaptive',
  sessionsMax: 256,
})

/** The upper bound on message and buffer sizes, because lengths have 32 bits on the wire. */
const BYTES_MAX: number = 2 ** 32 - 1

/**
 * Applies the defaults to `init` and validates it.
 *
 * @throws {RangeError} a value is out of bounds
 */
export function resolveChannelConfig(init: ChannelInit): ChannelConfig {
  const config = Object.freeze({ ...DEFAULTS, ...init })
  const { messageBytesMax, bufferBytesMax, keepAliveMs, silenceMs } = config
  checkRealRange('bufferBytesMax', bufferBytesMax, [BUFFER_BYTES_MIN, BYTES_MAX])
  checkRealRange('messageBytesMax', messageBytesMax, [1, windowBytes('bulk', bufferBytesMax)])
  for (const name of ['keepAliveMs', 'graceMs', 'connectMs', 'backoffMs', 'retryMs'] as const) {
    checkRealRange(name, config[name], [1, 2 ** 31 - 1])
  }
  checkRealRange('silenceMs', silenceMs, [2 * keepAliveMs, 2 ** 31 - 1])
  if (!STRATEGIES.includes(config.strategy)) {
    throw new RangeError(`strategy must be ${STRATEGIES.join(', ')}, got ${config.strategy}`)
  }
  checkRealRange('backoffMsMax', config.backoffMsMax, [config.backoffMs, 2 ** 31 - 1])
  checkRealRange('sessionsMax', config.sessionsMax, [1, 2 ** 20])
  return config
}
