import { createPublicKey, type KeyObject, type X509Certificate } from 'node:crypto'
import type { Clock, NodeId } from '@mycelium/interface'
import type { LinkSocket } from './link-socket.ts'
import { publicKeyIn } from './self-signed-certificate.ts'

/** The SubjectPublicKeyInfo prefix before the 32 bytes of an Ed25519 key (RFC 8410, section 4). */
const PUBLIC_KEY_HEAD = Buffer.from('302a300506032b6570032100', 'hex')
const COMMON_NAME = /^CN=(.+)$/

/** Converts between node IDs and public keys. */
export interface NodeKeys {
  /** The node with this public Ed25519 key, 32 bytes. */
  nodeOf(publicKey: Uint8Array): NodeId
  /** Returns a node's public key, or `undefined` if the ID is invalid. */
  keyOf(node: NodeId): Uint8Array | undefined
}

/** The peer of a connection, according to its certificate. */
export interface LinkPeer {
  readonly node: NodeId
  /** Set if the peer is a delegate of the node, limited to a purpose prefix and an expiry. */
  readonly delegation?: { readonly purpose: string; readonly untilUnixMs: number }
  /** Set if the delegation is not valid at this machine's time. The link must then be refused. */
  readonly untimely?: string
}

/** Identifies the peer of a connection, which is closed when the peer's delegation expires. */
export function identifyPeer(
  socket: LinkSocket,
  { clock, trust }: { readonly clock: Clock; readonly trust: NodeKeys },
): LinkPeer | undefined {
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return undefined
  const unixMs = clock.unixMs()
  const peer = linkPeerIn(certificate, trust, unixMs)
  if (peer === undefined) return untimelyPeerIn(certificate, trust, unixMs)
  if (peer.delegation !== undefined) {
    const leftMs = peer.delegation.untilUnixMs - unixMs
    const cancel = clock.schedule(clock.now() + leftMs, () => socket.destroy())
    socket.once('close', cancel)
  }
  return peer
}

/** Returns the signer of a delegation whose only flaw is its period, and a message about that. */
function untimelyPeerIn(
  certificate: X509Certificate,
  keys: NodeKeys,
  unixMs: number,
): LinkPeer | undefined {
  const { validFromDate: from, validToDate: until } = certificate
  const peer = linkPeerIn(certificate, keys, from.getTime())
  if (peer === undefined) return undefined
  const period =
    unixMs < from.getTime()
      ? `is valid only from ${from.toISOString()}`
      : `expired at ${until.toISOString()}`
  const here = `it is ${new Date(unixMs).toISOString()} here`
  return { ...peer, untimely: `${period}, and ${here}: check the clocks of both machines` }
}

/**
 * Identifies the peer from a certificate whose key it has proven: either the node with that key, or
 * the node that signed the certificate as a currently valid delegation.
 */
export function linkPeerIn(
  certificate: X509Certificate,
  keys: NodeKeys,
  unixMs: number,
): LinkPeer | undefined {
  const key = publicKeyIn(certificate)
  if (key === undefined) return undefined
  const { subject, issuer } = certificate
  if (subject === issuer) return { node: keys.nodeOf(key) }
  const node = COMMON_NAME.exec(issuer)?.[1] as NodeId | undefined
  const purpose = COMMON_NAME.exec(subject)?.[1]
  if (node === undefined || purpose === undefined) return undefined
  const nodeKey = keys.keyOf(node)
  if (nodeKey === undefined || !certificate.verify(publicKeyFrom(nodeKey))) return undefined
  const untilUnixMs = certificate.validToDate.getTime()
  if (unixMs < certificate.validFromDate.getTime() || unixMs >= untilUnixMs) return undefined
  return { node, delegation: { purpose, untilUnixMs } }
}

function publicKeyFrom(key: Uint8Array): KeyObject {
  return createPublicKey({
    key: Buffer.concat([PUBLIC_KEY_HEAD, key]),
    format: 'der',
    type: 'spki',
  })
}
