import type { Connection, Stream } from '@libp2p/interface'
import {
  type NodeId,
  type Random,
  TransportLostError,
  TransportUnreachableError,
} from '@mycelium/interface'
import { PendingRequests } from '@mycelium/interface/system'

interface Route {
  /** Set once the request was written, after which it may have arrived. */
  stream?: Stream | undefined
  connection?: Connection | undefined
}

/** The requests to one peer that await a response. */
export class PeerRequests extends PendingRequests<bigint, Uint8Array, Route> {
  readonly #peer: NodeId
  /**
   * Starts at a random value. After we restart, a peer may still answer an old request, and that
   * response must not match a new request.
   */
  #nextId: bigint

  constructor(peer: NodeId, random: Random) {
    super()
    this.#peer = peer
    this.#nextId = new DataView(random.bytes(8).buffer).getBigUint64(0)
  }

  ask(): { readonly id: bigint; readonly answer: Promise<Uint8Array> } {
    const id = this.#nextId
    this.#nextId = BigInt.asUintN(64, this.#nextId + 1n)
    return { id, answer: this.wait(id, undefined, {}) }
  }

  written(id: bigint, stream: Stream, connection: Connection | undefined): void {
    const route = this.noteOf(id)
    if (route === undefined) return
    route.stream = stream
    route.connection = connection
  }

  isWritten(id: bigint): boolean {
    return this.noteOf(id)?.stream !== undefined
  }

  /** Rejects the requests that were sent over a broken stream or connection. */
  broken(by: Stream | Connection): void {
    this.rejectEach(
      ({ stream, connection }) =>
        (stream === by || connection === by) &&
        new TransportLostError(this.#peer, 'the connection ended'),
    )
  }

  close(): void {
    this.rejectEach(({ stream }) => {
      const cause = stream === undefined ? TransportUnreachableError : TransportLostError
      return new cause(this.#peer, 'the connection ended')
    })
  }
}
