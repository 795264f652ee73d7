/** The proof that starts each link. It binds a secret to one TLS connection and one session. */
import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { LinkSocket } from './link-socket.ts'
import type { NodeId } from '@mycelium/interface'
import { SESSION_ID_BYTES } from './core/session-constants.ts'
import { LinkProofError } from './errors.ts'

const MAGIC = 0x4b4c_796d // 'myLK'
const VERSION = 1
const MAC_BYTES = 32
const EXPORTER_BYTES = 32
/** The TLS exporter label, which must be equal at both ends. */
export const EXPORTER_LABEL = 'EXPORTER-mycelium-link-1'
const RESUME_INFO = 'mycelium link resume 1'
const PROOF_BYTES = 8 + SESSION_ID_BYTES + MAC_BYTES

/** The size of a token and of the secrets derived from it, large enough to be unguessable. */
export const TOKEN_BYTES = 32

/**
 * The role of a connection. `introduce` is a session's first link, proven by a token. `resume` is a
 * further link, proven by a secret derived on the first. `relay` asks to be relayed, by a token.
 * `meet` asks to be joined with the other connection of the same id, and `serve` is for the service
 * of an outside relay. For those two the certificate is all the proof, and the MAC is empty.
 */
export type LinkPurpose = 'introduce' | 'resume' | 'relay' | 'meet' | 'serve'
const PURPOSES: readonly LinkPurpose[] = ['introduce', 'resume', 'relay', 'meet', 'serve']

/** The first message on each connection, sent by the dialer. */
export interface LinkProof {
  readonly purpose: LinkPurpose
  /** The ID of the session or of the relayed connection. */
  readonly id: Uint8Array
  readonly mac: Uint8Array
}

/** The two ends of a connection, as their certificates proved them. */
export interface LinkEnds {
  readonly from: NodeId
  readonly to: NodeId
}

/** Returns a value that only this connection's ends know: a channel binding, as in RFC 9266. */
export function exporterOf(socket: LinkSocket): Uint8Array {
  return socket.exportKeyingMaterial(EXPORTER_BYTES, EXPORTER_LABEL, Buffer.alloc(0))
}

/**
 * Returns a MAC that proves knowledge of `secret`. It is bound to one connection, its two ends and
 * one session, so it cannot be replayed elsewhere.
 */
export function macOf(
  secret: Uint8Array,
  { purpose, id }: Pick<LinkProof, 'purpose' | 'id'>,
  { from, to }: LinkEnds,
  exporter: Uint8Array,
): Uint8Array {
  return createHmac('sha256', secret)
    .update(`${purpose}\0${from}\0${to}\0`)
    .update(id)
    .update(exporter)
    .digest()
}

/** Compares two MACs in constant time. */
export function isSameMac(one: Uint8Array, other: Uint8Array): boolean {
  return one.byteLength === other.byteLength && timingSafeEqual(one, other)
}

/** Derives the secret for a session's further links. Only the ends of its first link know it. */
export function resumeSecretOf(token: Uint8Array, exporter: Uint8Array): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', token, exporter, RESUME_INFO, TOKEN_BYTES))
}

export function encodeLinkProof({ purpose, id, mac }: LinkProof): Uint8Array {
  const bytes = Buffer.alloc(PROOF_BYTES)
  bytes.writeUInt32LE(MAGIC, 0)
  bytes.writeUInt8(VERSION, 4)
  bytes.writeUInt8(PURPOSES.indexOf(purpose), 5)
  bytes.set(id, 8)
  bytes.set(mac, 8 + SESSION_ID_BYTES)
  return bytes
}

/**
 * Reads exactly the proof from a connection. Rejects with `ERR_RHIZOMORPH_LINK_PROOF` if it is
 * malformed or the connection ends first, or with the reason of `signal`.
 */
export async function readLinkProof(socket: LinkSocket, signal: AbortSignal): Promise<LinkProof> {
  return decodeLinkProof(await readExactly(socket, PROOF_BYTES, signal))
}

/** @throws {LinkProofError} `ERR_RHIZOMORPH_LINK_PROOF` */
export function decodeLinkProof(bytes: Uint8Array): LinkProof {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (view.byteLength !== PROOF_BYTES || view.readUInt32LE(0) !== MAGIC) {
    throw new LinkProofError('the peer speaks another protocol')
  }
  const version = view.readUInt8(4)
  if (version !== VERSION) {
    throw new LinkProofError(`the peer speaks version ${version}, this end ${VERSION}`)
  }
  const purpose = PURPOSES[view.readUInt8(5)]
  if (purpose === undefined || view.readUInt16LE(6) !== 0) {
    throw new LinkProofError('bits are set that must be 0')
  }
  const end = 8 + SESSION_ID_BYTES
  const [id, mac] = [view.subarray(8, end), view.subarray(end)]
  return { purpose, id: Uint8Array.from(id), mac: Uint8Array.from(mac) }
}

/** Reads `size` bytes from a socket that has no other reader, and leaves the rest unread. */
export async function readExactly(
  socket: LinkSocket,
  size: number,
  signal: AbortSignal,
): Promise<Uint8Array> {
  return await new Promise<Uint8Array>((resolve, reject) => {
    const settle = (): void => {
      socket.removeListener('readable', read)
      socket.removeListener('error', fail)
      socket.removeListener('close', closed)
      signal.removeEventListener('abort', abort)
    }
    const fail = (error: Error): void => {
      settle()
      reject(error)
    }
    const read = (): void => {
      const bytes = socket.read(size) as Buffer | null
      if (bytes === null) return
      if (bytes.byteLength < size) return closed()
      settle()
      resolve(bytes)
    }
    const closed = (): void => fail(new LinkProofError('the connection ended before it began'))
    const abort = (): void => fail(signal.reason as Error)
    socket.on('readable', read)
    socket.on('error', fail)
    socket.on('close', closed)
    signal.addEventListener('abort', abort)
    if (signal.aborted) abort()
    else if (socket.destroyed) closed()
    else read()
  })
}
