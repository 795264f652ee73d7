/**
 * A bridge shares chosen services between two independent networks. Each side has a key for this
 * bridge alone, a single-use token pairs them, and only one side must be reachable.
 *
 * @packageDocumentation
 */
export { acceptInvitation, type AcceptedInvitation } from './accept-invitation.ts'
export { type BridgeAddress, formatBridgeAddress } from './addresses.ts'
export { createBridge } from './bridge.ts'
export type { Bridge, BridgeDeps, BridgeEvents, BridgeInit, BridgeStream } from './bridge-types.ts'
export type { DialingBridgeInit } from './dialer.ts'
export {
  BridgeDownError,
  BridgeInvitationError,
  BridgeProtocolError,
  BridgeRefusedError,
  BridgeTokenError,
  BridgeUnreachableError,
} from './errors.ts'
export type { BridgeExport } from './exports.ts'
export { createBridgeKey, fingerprintOfKey } from './keys.ts'
export type { InvitingBridgeInit, ListeningBridgeInit } from './listener.ts'
export type { StreamEvents } from './stream-journal.ts'
export {
  createInvitation,
  type Invitation,
  type InvitationInit,
  readToken,
  type TokenContents,
} from './token.ts'
export type { Direction } from './transport.ts'
export type { BridgeOffer, StreamName } from './wire.ts'
