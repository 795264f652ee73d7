/**
 * Resolves a duplicate identity: two processes ("twins") with one key, for example after a disk was
 * cloned.
 *
 * A peer that detects them (see `core/links.ts`) asks the older to sign a statement that it stays,
 * and shows that to the younger, which then disconnects. So no peer can force a node out. Only the
 * node's own key, used elsewhere during its current run, can do that.
 */
import { isIP } from 'node:net'
import type { Connection, PrivateKey, StreamHandler } from '@libp2p/interface'
import type { Clock, NodeId } from '@mycelium/interface'
import { INCARNATION_BYTES, PING_TIMEOUT_MS } from './constants.ts'
import { answering, ask, type Exchange } from './exchange.ts'

/** The size of the host field, padded with spaces. An IP address has at most 45 characters. */
const HOST_BYTES = 48
/** The size of the other twin's description: its incarnation ID and its host. */
const OTHER_BYTES = INCARNATION_BYTES + HOST_BYTES
const SIGNATURE_BYTES = 64

/** How long a signed statement may be in transit: two exchanges. */
const STAYING_MS = 2 * PING_TIMEOUT_MS

/** Asks the older twin to sign that it stays. */
export const STAY: Exchange = {
  protocol: '/mycelium/fabric/stay/1.0',
  requestBytes: OTHER_BYTES,
  responseBytes: SIGNATURE_BYTES,
}

/** Presents that signature to the younger twin, so that it disconnects. */
export const YIELD: Exchange = {
  protocol: '/mycelium/fabric/yield/1.0',
  requestBytes: OTHER_BYTES + SIGNATURE_BYTES,
  responseBytes: 1,
}

/** Two machines run with one identity. The hosts are IP addresses, as the witness sees them. */
export interface TwinsFound {
  /** The duplicated identity, which is a peer's or this node's own. */
  readonly node: NodeId
  /** The peer that was connected to both. */
  readonly witness: NodeId
  /** This node's role. If it is `younger`, it no longer connects to anyone. */
  readonly role: 'witness' | 'older' | 'younger'
  /** Absent if the host is this machine or is behind a relay. */
  readonly olderHost?: string | undefined
  readonly youngerHost?: string | undefined
}

/** One of the two processes, as seen by the peer that detected them. */
export interface Twin {
  readonly connection: Connection
  readonly life: string
}

export interface DuplicatePair {
  readonly older: Twin
  readonly younger: Twin
}

export interface DuplicateIdentitiesDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly privateKey: PrivateKey
  /** The ID of this incarnation. */
  readonly life: string
  found(twins: TwinsFound): void
}

/** Implements all three roles: the witness, the older twin and the younger twin. */
export class DuplicateIdentities {
  readonly #deps: DuplicateIdentitiesDeps
  #hasYielded = false
  #staysUntil = -Infinity

  constructor(deps: DuplicateIdentitiesDeps) {
    this.#deps = deps
  }

  get hasYielded(): boolean {
    return this.#hasYielded
  }

  /** The stream handlers by protocol. */
  get handlers(): Readonly<Record<string, StreamHandler>> {
    const { clock } = this.#deps
    return {
      [STAY.protocol]: answering(clock, STAY, (...asked) => this.#stay(...asked)),
      [YIELD.protocol]: answering(clock, YIELD, (...asked) => this.#yield(...asked)),
    }
  }

  /** As the witness, notifies both twins and cuts the younger one's connection. Never rejects. */
  async part({ older, younger }: DuplicatePair): Promise<void> {
    const { clock, self: witness } = this.#deps
    const hosts = { olderHost: hostOf(older), youngerHost: hostOf(younger) }
    this.#deps.found({ node: peerOf(older.connection), witness, role: 'witness', ...hosts })
    const tell = ({ connection }: Twin, exchange: Exchange, question: Uint8Array) =>
      ask(clock, connection, { exchanges: [exchange], question, timeoutMs: PING_TIMEOUT_MS })
    try {
      const { answer } = await tell(older, STAY, encodeOther(younger))
      await tell(younger, YIELD, Buffer.concat([encodeOther(older), answer]))
    } catch {
      // A twin that yields disconnects. One that missed the message redials and is detected again.
    }
    younger.connection.abort(new Error('cut: twin'))
  }

  async #stay(question: Buffer, connection: Connection): Promise<Uint8Array> {
    const { clock, self: node, life, privateKey } = this.#deps
    const { life: younger, host: youngerHost } = decodeOther(question)
    if (this.#hasYielded || younger === life) throw new Error('this one is not the older')
    this.#staysUntil = clock.now() + STAYING_MS
    this.#deps.found({ node, witness: peerOf(connection), role: 'older', youngerHost })
    return await privateKey.sign(statementOf({ older: life, younger }))
  }

  async #yield(question: Buffer, connection: Connection): Promise<Uint8Array> {
    const { clock, self: node, life, privateKey } = this.#deps
    const { life: older, host: olderHost } = decodeOther(question)
    const statement = statementOf({ older, younger: life })
    if (!(await privateKey.publicKey.verify(statement, question.subarray(OTHER_BYTES)))) {
      throw new Error('not signed by a twin')
    }
    // If both started together, two witnesses may disagree on the older. One twin must stay.
    const isStaying = clock.now() < this.#staysUntil && life < older
    if (!isStaying && !this.#hasYielded) {
      this.#hasYielded = true
      this.#deps.found({ node, witness: peerOf(connection), role: 'younger', olderHost })
    }
    return new Uint8Array(YIELD.responseBytes)
  }
}

const peerOf = ({ remotePeer }: Connection): NodeId => remotePeer.toString() as NodeId

function hostOf({ connection }: Twin): string | undefined {
  const host = connection.remoteAddr.toString().split('/')[2] ?? ''
  return connection.direct && isIP(host) !== 0 ? host : undefined
}

function statementOf({ older, younger }: Record<keyof DuplicatePair, string>): Uint8Array {
  return Buffer.from(`mycelium/twins/1 ${older} ${younger}`)
}

function encodeOther(twin: Twin): Buffer {
  const host = Buffer.from((hostOf(twin) ?? '').padEnd(HOST_BYTES))
  return Buffer.concat([Buffer.from(twin.life, 'hex'), host], OTHER_BYTES)
}

function decodeOther(bytes: Buffer): { readonly life: string; readonly host: string | undefined } {
  const host = bytes.toString('latin1', INCARNATION_BYTES, OTHER_BYTES).trim()
  return {
    life: bytes.toString('hex', 0, INCARNATION_BYTES),
    host: isIP(host) === 0 ? undefined : host,
  }
}
