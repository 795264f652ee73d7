import type { Clock, MessageTransport, MonotonicMs, NodeId } from '@mycelium/interface'
import { Reassembly } from './core/reassembly.ts'
import type { Message, RaftId } from './core/types.ts'
import { StreamError, WireError } from './errors.ts'
import { nodeOf } from './peer-link.ts'
import { decodeBatch, decodeChunk, decodeLong } from './peer-wire.ts'

/** How often idle incomplete messages are expired. */
const EXPIRY_MS: MonotonicMs = 5_000

export interface PeerInboxDeps {
  readonly clock: Clock
  readonly transport: MessageTransport
  readonly group: Uint8Array
  readonly self: RaftId
  /** The size of the largest snapshot that is accepted. */
  readonly stateBytesMax: number
  /** Returns true if a node is allowed in the group. */
  mayTakePart(node: NodeId): boolean
  /** Receives the messages that are addressed to this member and have a verified sender. */
  onMessages(messages: readonly Message[]): void
}

/** Decodes, reassembles, checks and counts the messages from other members. */
export class PeerInbox {
  readonly #deps: PeerInboxDeps
  readonly #reassembly: Reassembly
  #cancelExpiry: (() => void) | undefined
  foreignMessages = 0
  malformedMessages = 0
  snapshotsReceived = 0

  constructor(deps: PeerInboxDeps) {
    this.#deps = deps
    this.#reassembly = new Reassembly(deps)
  }

  /**
   * Listens until `signal` aborts.
   * @throws {TypeError} if the transport already has a handler
   */
  start(signal: AbortSignal): void {
    const { transport } = this.#deps
    const release = transport.handle(async (from, bytes) => this.#takeChunk(from, bytes))
    signal.addEventListener('abort', () => {
      release()
      this.#cancelExpiry?.()
    })
    transport.addEventListener(
      'message',
      ({ detail: { from, message } }) => this.#takeBatch(from, message),
      { signal },
    )
  }

  /** Discards the peer's incomplete message. */
  drop(peer: NodeId): void {
    this.#reassembly.drop(peer)
  }

  #takeBatch(from: NodeId, bytes: Uint8Array): void {
    if (!this.#deps.mayTakePart(from)) {
      this.foreignMessages++
      return
    }
    let messages: readonly Message[] | undefined
    try {
      messages = decodeBatch(bytes, this.#deps.group)
    } catch (error) {
      if (!(error instanceof WireError)) throw error
      this.malformedMessages++
      return
    }
    if (messages === undefined) this.foreignMessages++
    else this.#pass(from, messages)
  }

  /**
   * Drops messages with a wrong sender or recipient, and proposals, which members never forward.
   */
  #pass(from: NodeId, messages: readonly Message[]): void {
    const { self, onMessages } = this.#deps
    const own = messages.filter(
      (message) =>
        message.to === self && nodeOf(message.from) === from && message.type !== 'propose',
    )
    this.foreignMessages += messages.length - own.length
    if (own.length > 0) onMessages(own)
  }

  /** Handles a chunk without waiting. The empty response only acknowledges its receipt. */
  #takeChunk(from: NodeId, bytes: Uint8Array): Uint8Array {
    const { clock, group, mayTakePart } = this.#deps
    if (!mayTakePart(from)) {
      this.foreignMessages++
      throw new StreamError('the sender is not allowed in this group')
    }
    try {
      const chunk = decodeChunk(bytes, group)
      if (chunk === undefined) {
        this.foreignMessages++
        throw new StreamError('the chunk is for another group')
      }
      const whole = this.#reassembly.add(from, chunk, clock.now())
      if (whole !== undefined) {
        const message = decodeLong(whole)
        if (message.type === 'snapshot') this.snapshotsReceived++
        this.#pass(from, [message])
      }
    } catch (error) {
      if (error instanceof WireError) this.malformedMessages++
      throw error
    }
    this.#expireLater()
    return NOTHING
  }

  #expireLater(): void {
    if (this.#cancelExpiry !== undefined || this.#reassembly.count === 0) return
    const { clock } = this.#deps
    this.#cancelExpiry = clock.schedule(clock.now() + EXPIRY_MS, () => {
      this.#cancelExpiry = undefined
      this.#reassembly.expire(clock.now())
      this.#expireLater()
    })
  }
}

const NOTHING = new Uint8Array()
