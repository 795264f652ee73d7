/**
 * Notices whether clients use a guest, from its incoming frames. A connection that the guest has
 * opened counts too, because clients may come through it, as through a tunnel.
 */
import type { MonotonicMs } from '@mycelium/interface'
import { flowOf } from './frame-flow.ts'
import { takeFrames } from './frame-stream.ts'

/** A guest has clients for this long after the last one has sent something. */
export const CLIENTS_KEPT_MS = 30_000
/** The first byte of a TLS record with a handshake message, such as the one with ALPN names. */
const TLS_HANDSHAKE = 0x16
/** How much of such a segment is searched for the operator's name. */
const EXAMINED_BYTES = 1_500
/** The operator's TLS connections that are remembered. */
const OWN_FLOWS_MAX = 64

/** How the operator's own connections are recognised. `VmConfig` describes both. */
export interface OwnTraffic {
  readonly ownPorts?: readonly number[]
  readonly ownProtocol?: string
}

export class ClientWatch {
  readonly #ownPorts: readonly number[]
  readonly #ownProtocol: string | undefined
  /** Oldest first. */
  readonly #ownFlows = new Set<number>()
  #heardAt: MonotonicMs = -Infinity

  constructor({ ownPorts = [], ownProtocol }: OwnTraffic) {
    this.#ownPorts = ownPorts
    this.#ownProtocol = ownProtocol
  }

  hasClients(now: MonotonicMs): boolean {
    return now < this.#heardAt + CLIENTS_KEPT_MS
  }

  /**
   * Examines length-prefixed frames. A probe that only connects sends no data.
   * @param isTransferring - true during a bulk transfer, whose client may only acknowledge
   */
  received(frames: Uint8Array, isTransferring: boolean, now: MonotonicMs): void {
    const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength)
    takeFrames(frames, (start, end) => {
      const { key, port, dataAt } = flowOf(view, start, end)
      if (port === undefined || this.#ownPorts.includes(port)) return true
      if (dataAt !== undefined && frames[dataAt] === TLS_HANDSHAKE) {
        this.#examineHandshake(key, frames.subarray(dataAt, end))
      }
      const counts = dataAt !== undefined || (isTransferring && this.hasClients(now))
      if (counts && !this.#ownFlows.has(key)) this.#heardAt = now
      return true
    })
  }

  #examineHandshake(key: number, data: Uint8Array): void {
    const name = this.#ownProtocol
    if (!name || !String.fromCharCode(...data.subarray(0, EXAMINED_BYTES)).includes(name)) return
    const [oldest = key] = this.#ownFlows
    if (this.#ownFlows.add(key).size > OWN_FLOWS_MAX) this.#ownFlows.delete(oldest)
  }
}
