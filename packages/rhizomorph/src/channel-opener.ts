import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { ChannelConfig, ChannelDeps } from './channel-config.ts'
import type { ChannelPath } from './channel-links.ts'
import { NODE_ID_BYTES_MAX, PURPOSE_BYTES_MAX, SESSION_ID_BYTES } from './core/session-constants.ts'
import { DuplexChannel } from './duplex-channel.ts'

export interface OpenChannelInit {
  readonly local: NodeId
  readonly remote: NodeId
  readonly purpose: string
  /** 16 unguessable bytes. If absent, they are generated. */
  readonly sessionId?: Uint8Array
  readonly config: ChannelConfig
  /** The paths to the peer, at most 16. */
  readonly paths: readonly ChannelPath[]
  /** The provider's open channels. The new channel is in this set until it ends. */
  readonly opened: Set<DuplexChannel>
}

/** Opens a channel as {@link BulkChannelProvider.open} says. */
export async function openChannel(
  deps: ChannelDeps,
  init: OpenChannelInit,
  options: AbortOptions,
): Promise<DuplexChannel> {
  options.signal?.throwIfAborted()
  const { local, remote, purpose, config, paths, opened } = init
  checkName('remote', remote, NODE_ID_BYTES_MAX)
  checkName('purpose', purpose, PURPOSE_BYTES_MAX)
  const { sessionId = deps.random.bytes(SESSION_ID_BYTES) } = init
  const identity = { local, remote, purpose, sessionId }
  const channel = new DuplexChannel(deps, identity, { ...config, role: 'opener' })
  opened.add(channel)
  void channel.ended().then(() => opened.delete(channel))
  await channel.open(paths, options)
  return channel
}

function checkName(name: string, value: string, bytesMax: number): void {
  const bytes = Buffer.byteLength(value)
  if (bytes < 1 || bytes > bytesMax) {
    throw new RangeError(`${name} must have 1..${bytesMax} bytes, got ${bytes}`)
  }
}
