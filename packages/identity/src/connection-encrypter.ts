import type {
  ConnectionEncrypter,
  MessageStream,
  PeerId,
  PrivateKey,
  SecureConnectionOptions,
  SecuredConnection,
} from '@libp2p/interface'
import type { Clock, MonotonicMs } from '@mycelium/interface'
import { equalBytes } from '@mycelium/interface/bytes'
import { settleWithin } from '@mycelium/interface/system'
import { HALF_OPEN_MAX, HALF_OPEN_PER_ADDRESS_MAX, HANDSHAKE_TIMEOUT_MS } from './constants.ts'
import type { Handshake, ProvenPeer } from './core/handshake.ts'
import type { RefusalReason } from './core/model.ts'
import { HandshakeRefusedError } from './errors.ts'
import { runHandshake } from './handshake-run.ts'
import type { HandshakeCallbacks } from './handshake-run.ts'

/** The libp2p protocol id of the membership handshake. The inner encrypter's id is appended. */
export const HANDSHAKE_PROTOCOL = '/mycelium/handshake/1.0'

/** How long a refused peer has to receive the last message. */
const REFUSED_CLOSE_MS = 1_000

/** The libp2p components that this connection encrypter uses. */
export interface EncrypterComponents {
  readonly privateKey: PrivateKey
}

export interface HandshakePeer {
  /** The peer's Ed25519 key, as authenticated by the encryption. */
  readonly publicKey: Uint8Array
  /** The host without the port, or `unknown` if the transport has no address. */
  readonly address: string
  /** When the handshake, including the encryption, began on the local clock. */
  readonly startedAt: MonotonicMs
}

/** The local node's membership, as the encrypter uses it. */
export interface HandshakeHost {
  readonly publicKey: Uint8Array
  /** @throws {NotMemberError} this node has no credentials to show to the peer */
  initiator(peer: HandshakePeer): Handshake
  responder(peer: HandshakePeer): Handshake
  callbacks(peer: HandshakePeer): HandshakeCallbacks
  proven(peer: ProvenPeer, address: string): void
  refused(refusal: Refusal): void
}

/** A handshake that either side refused. */
export interface Refusal {
  /** The peer's key. Absent if the encryption was not established. */
  readonly publicKey?: Uint8Array
  readonly address: string
  readonly reason: RefusalReason
  readonly isInbound: boolean
  readonly isByPeer: boolean
}

export interface EncrypterDeps<Components extends EncrypterComponents> {
  readonly clock: Clock
  readonly host: HandshakeHost
  readonly inner: (components: Components) => ConnectionEncrypter
}

/** Wraps a libp2p connection encrypter so that both sides prove membership before any use. */
export function createConnectionEncrypter<Components extends EncrypterComponents>(
  { clock, host, inner }: EncrypterDeps<Components>,
  components: Components,
): ConnectionEncrypter {
  const { raw } = components.privateKey.publicKey
  if (!equalBytes(raw, host.publicKey)) {
    throw new TypeError('privateKey: libp2p has another key than this member (see nodePrivateKey)')
  }
  return new MembershipEncrypter(clock, host, inner(components))
}

class MembershipEncrypter implements ConnectionEncrypter {
  readonly protocol: string
  readonly #clock: Clock
  readonly #host: HandshakeHost
  readonly #inner: ConnectionEncrypter
  readonly #halfOpen = new Map<string, number>()
  #halfOpenCount = 0

  constructor(clock: Clock, host: HandshakeHost, inner: ConnectionEncrypter) {
    this.#clock = clock
    this.#host = host
    this.#inner = inner
    this.protocol = `${HANDSHAKE_PROTOCOL}${inner.protocol}`
  }

  async secureInbound(
    connection: MessageStream,
    options: SecureConnectionOptions = {},
  ): Promise<SecuredConnection> {
    const address = addressOf(connection)
    if (!this.#enter(address)) {
      // Refuse before TLS, which costs more than an explanation is worth.
      const error = new HandshakeRefusedError('busy', false)
      this.#host.refused({ address, reason: 'busy', isInbound: true, isByPeer: false })
      connection.abort(error)
      throw error
    }
    try {
      return await this.#secure(connection, options, true)
    } finally {
      this.#leave(address)
    }
  }

  secureOutbound(
    connection: MessageStream,
    options: SecureConnectionOptions = {},
  ): Promise<SecuredConnection> {
    return this.#secure(connection, options, false)
  }

  async #secure(
    connection: MessageStream,
    options: SecureConnectionOptions,
    isInbound: boolean,
  ): Promise<SecuredConnection> {
    const address = addressOf(connection)
    const startedAt = this.#clock.now()
    const ending = new AbortController()
    // The first cause counts, because a timeout also closes the connection.
    let cause: RefusalReason | undefined
    const end = (why: RefusalReason): void => {
      cause ??= why
      ending.abort(new HandshakeRefusedError(why, false))
    }
    const cancel = this.#clock.schedule(startedAt + HANDSHAKE_TIMEOUT_MS, () => end('timeout'))
    // The inner encrypter may miss a disconnect and hold its slot until the deadline.
    const onClose = (): void => end(reasonOfFailure(options.signal))
    connection.addEventListener('close', onClose)
    const signals = options.signal === undefined ? [] : [options.signal]
    const signal = AbortSignal.any([ending.signal, ...signals])
    const secure = isInbound ? 'secureInbound' : 'secureOutbound'
    let secured: SecuredConnection
    try {
      secured = await this.#inner[secure](connection, { ...options, signal })
    } catch (error) {
      const reason = cause ?? reasonOfFailure(options.signal)
      if (isInbound) this.#host.refused({ address, reason, isInbound, isByPeer: false })
      throw error
    } finally {
      cancel()
      connection.removeEventListener('close', onClose)
    }
    return this.#prove(secured, { address, startedAt, isInbound, signal: options.signal })
  }

  async #prove(
    secured: SecuredConnection,
    init: Omit<HandshakePeer, 'publicKey'> & {
      readonly isInbound: boolean
      readonly signal: AbortSignal | undefined
    },
  ): Promise<SecuredConnection> {
    const { address, startedAt, isInbound, signal } = init
    const stream = secured.connection
    let publicKey: Uint8Array | undefined
    try {
      publicKey = ed25519KeyOf(secured.remotePeer)
      const peer: HandshakePeer = { publicKey, address, startedAt }
      const host = this.#host
      const proven = await runHandshake(
        { clock: this.#clock, callbacks: host.callbacks(peer) },
        stream,
        {
          handshake: isInbound ? host.responder(peer) : host.initiator(peer),
          isInitiator: !isInbound,
          signal,
        },
      )
      host.proven(proven, address)
      return secured
    } catch (error) {
      if (error instanceof HandshakeRefusedError) {
        const { reason, isByPeer } = error
        const known = publicKey === undefined ? {} : { publicKey }
        this.#host.refused({ ...known, address, reason, isInbound, isByPeer })
      }
      await closeRefused(this.#clock, stream, error as Error)
      throw error
    }
  }

  #enter(address: string): boolean {
    const ofAddress = this.#halfOpen.get(address) ?? 0
    if (this.#halfOpenCount >= HALF_OPEN_MAX || ofAddress >= HALF_OPEN_PER_ADDRESS_MAX) {
      return false
    }
    this.#halfOpenCount++
    this.#halfOpen.set(address, ofAddress + 1)
    return true
  }

  #leave(address: string): void {
    this.#halfOpenCount--
    const left = (this.#halfOpen.get(address) ?? 1) - 1
    if (left === 0) this.#halfOpen.delete(address)
    else this.#halfOpen.set(address, left)
  }
}

/** Says why the encryption failed. libp2p aborts `signal` when its own time limit has passed. */
function reasonOfFailure(signal: AbortSignal | undefined): RefusalReason {
  return signal?.aborted ? 'timeout' : 'malformed'
}

/** Closes gracefully so that `refused` arrives, with a timeout for peers that do not read. */
async function closeRefused(clock: Clock, stream: MessageStream, error: Error): Promise<void> {
  if (stream.status !== 'open') return
  // This fails if the stream was already closing. The abort ends it in any case.
  await settleWithin(REFUSED_CLOSE_MS, stream.close(), clock)
  stream.abort(error)
}

function ed25519KeyOf(peer: PeerId): Uint8Array {
  if (peer.type === 'Ed25519') return peer.publicKey.raw
  throw new HandshakeRefusedError('malformed', false)
}

/** Returns the remote host. Only transport connections have one; other streams give `unknown`. */
export function addressOf(connection: MessageStream): string {
  const { remoteAddr } = connection as { remoteAddr?: { toString(): string } }
  if (remoteAddr === undefined) return 'unknown'
  return hostOf(remoteAddr.toString())
}

/**
 * Returns a multiaddr's host: `/ip4/192.0.2.1/tcp/4001/p2p/Q..` gives `/ip4/192.0.2.1`. For a
 * relayed connection this is the relay's host.
 */
export function hostOf(multiaddr: string): string {
  return multiaddr.split('/').slice(0, 3).join('/') || 'unknown'
}
