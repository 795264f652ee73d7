/** The public interface of a bridge. */
import type { Duplex } from 'node:stream'
import type { AbortOptions, Clock, Logger, Startable, TypedEvents } from '@mycelium/interface'
import type { BridgeAddress } from './addresses.ts'
import type { DialingBridgeInit } from './dialer.ts'
import type { BridgeExport } from './exports.ts'
import type { InvitingBridgeInit, ListeningBridgeInit } from './listener.ts'
import type { StreamEvents } from './stream-journal.ts'
import type { BridgeOffer } from './wire.ts'

export interface BridgeDeps {
  readonly clock: Clock
  readonly logger?: Logger
}

export type BridgeInit = DialingBridgeInit | ListeningBridgeInit | InvitingBridgeInit

export interface BridgeEvents extends StreamEvents {
  /** `state`, `offers` or `lastError` has changed. */
  change: Record<string, never>
}

/**
 * A connection to an export of the other side, with half-close. A reset destroys it with an error.
 * It sends a written buffer without a copy, so the caller must never modify one.
 */
export interface BridgeStream extends Duplex {
  /** The ID under which both sides report it. */
  readonly id: string
}

/**
 * One side of a bridge. `start` does not wait for the other side. It rejects with the system's
 * error if the address cannot be listened on.
 */
export interface Bridge extends Startable, TypedEvents<BridgeEvents> {
  /** Where it listens, between `start` and `stop`. */
  readonly address: BridgeAddress | undefined
  /**
   * It is `connected` while both directions have a link on which the other side was heard within
   * the last 4 s, and the other side has sent its exports.
   */
  readonly state: 'invited' | 'connecting' | 'connected'
  /** Why the last attempt to connect failed, or the last channel ended. Absent while connected. */
  readonly lastError: Error | undefined
  /** What the other side exports. It is empty while there is no channel. */
  readonly offers: readonly BridgeOffer[]
  /** The number of open streams in both directions. */
  readonly streamCount: number
  /**
   * Replaces the exports, and resets the streams of withdrawn ones at once.
   *
   * @throws {TypeError} a name is malformed or repeated
   * @throws {RangeError} a number is out of range, or there are more than 64 exports
   */
  setExports(exports: readonly BridgeExport[]): void
  /**
   * Opens a stream to an export of the other side, and resolves when its service has accepted it.
   * Rejects with `ERR_BRIDGE_DOWN` or `ERR_BRIDGE_REFUSED`.
   */
  connect(name: string, options?: AbortOptions): Promise<BridgeStream>
}
