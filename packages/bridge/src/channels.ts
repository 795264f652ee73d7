/** The channel provider of one bridge. It shares nothing with the links between members. */
import type { Clock, NodeId } from '@mycelium/interface'
import { type ChannelInit, createTlsChannels, type TlsChannels } from '@mycelium/rhizomorph'
import type { BridgeAddress } from './addresses.ts'
import { LINK_FRAMES_PER_SECOND } from './constants.ts'
import { credentialsOf } from './keys.ts'
import { RateLimiter } from './rate-limiter.ts'

/** The parties' names, on the wire and in errors. They are fixed, so no node's name crosses. */
export const LISTENER = 'the inviting side' as NodeId
export const DIALER = 'the accepting side' as NodeId
/** The dialing side while it uses the temporary key of a token. */
export const INVITEE = 'the holder of the token' as NodeId

const CHANNEL_INIT: ChannelInit = {
  // A message is one frame of a stream, which has 64 KiB of data.
  messageBytesMax: 65 * 1024,
  // This sustains 1 Gbit/s at a round-trip time of 120 ms.
  bufferBytesMax: 16 * 1024 * 1024,
  // Finding a dead machine takes this long, and so does giving up one attempt to reach it.
  silenceMs: 4_000,
  connectMs: 4_000,
}

function depsOf(clock: Clock): Parameters<typeof createTlsChannels>[0] {
  const limiter = new RateLimiter(clock, LINK_FRAMES_PER_SECOND)
  return { clock, paceFrames: (frames) => limiter.take(frames) }
}

export interface DialingInit {
  readonly local: NodeId
  readonly key: Uint8Array
  /** The fingerprint of the listening side. */
  readonly peer: string
  readonly addresses: readonly BridgeAddress[]
}

export function createDialingChannels(clock: Clock, init: DialingInit): TlsChannels {
  const { certificate, privateKey } = credentialsOf(init.key)
  const paths = init.addresses.map(({ host, port }) => ({ host, port }))
  const peers = [{ node: LISTENER, fingerprint: init.peer, paths }]
  const { local } = init
  return createTlsChannels(depsOf(clock), {
    ...CHANNEL_INIT,
    local,
    certificate,
    privateKey,
    peers,
  })
}

/** Creates a provider that accepts nobody until `setPeers` is called. */
export function createListeningChannels(
  clock: Clock,
  { key, listen }: { readonly key: Uint8Array; readonly listen: BridgeAddress },
): TlsChannels {
  const { certificate, privateKey } = credentialsOf(key)
  const init = { local: LISTENER, certificate, privateKey, peers: [], listen }
  return createTlsChannels(depsOf(clock), { ...CHANNEL_INIT, ...init })
}
