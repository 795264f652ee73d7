/**
 * Reads the clock of a peer with which the handshake fails.
 *
 * libp2p's TLS creates a certificate for each connection, backdated by an hour, and rejects one
 * that is not yet valid. If two clocks differ by more, nothing else is ever exchanged, so the time
 * is read from that certificate.
 */
import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { connect as secure } from 'node:tls'
import { publicKeyToProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromString } from '@libp2p/peer-id'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { dialProtocol } from './dial-protocol.ts'

/** The backdating in `generateCertificate` of `@libp2p/tls`. A test checks the value. */
const BACKDATED_MS = 3_600_000
/** The prefix that a node signs with its certificate's key, per libp2p's TLS specification. */
const SIGNED_PREFIX = 'libp2p-tls-handshake:'
const SIGNATURE_BYTES = 64
/** The DER header of an octet string of that length. */
const SIGNATURE_HEAD = [0x04, SIGNATURE_BYTES]
const TCP_ADDRESS = /^\/(?:ip[46]|dns[46]?)\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/[^/]+)?$/

export interface TlsTimeInit {
  readonly peer: NodeId
  /** A multiaddr. */
  readonly address: string
  /** The protocol ID of an encrypter that starts with libp2p's TLS, shorter than 127 bytes. */
  readonly protocol: string
  readonly signal: AbortSignal
}

/** Returns a peer's time, to the second. Rejects unless the peer answers at a plain TCP address. */
export async function readTlsTime(init: TlsTimeInit): Promise<UnixMs> {
  const { peer, address, protocol, signal } = init
  const [, host, port] = TCP_ADDRESS.exec(address) ?? []
  if (host === undefined) throw new Error(`${address} is not a TCP address`)
  const socket = await dialProtocol({ host, port: Number(port), protocol, signal })
  try {
    // The identity is checked below, and no data is sent.
    const tls = secure({ socket, minVersion: 'TLSv1.3', rejectUnauthorized: false })
    tls.on('error', () => {})
    await once(tls, 'secureConnect', { signal })
    const certificate = tls.getPeerX509Certificate()
    if (certificate === undefined || !(await isOf(peer, certificate))) {
      throw new Error(`the peer is not ${peer}`)
    }
    return certificate.validFromDate.getTime() + BACKDATED_MS
  } finally {
    socket.destroy()
  }
}

/** Checks libp2p's certificate extension: the node's key, then its signature of the TLS key. */
async function isOf(peer: NodeId, { raw, publicKey: tlsKey }: X509Certificate): Promise<boolean> {
  const { publicKey } = peerIdFromString(peer)
  if (publicKey === undefined) return false
  const before = Buffer.from([...publicKeyToProtobuf(publicKey), ...SIGNATURE_HEAD])
  const index = raw.indexOf(before)
  if (index < 0) return false
  const signature = raw.subarray(index + before.length).subarray(0, SIGNATURE_BYTES)
  const signed = [Buffer.from(SIGNED_PREFIX), tlsKey.export({ type: 'spki', format: 'der' })]
  return await publicKey.verify(Buffer.concat(signed), signature)
}
