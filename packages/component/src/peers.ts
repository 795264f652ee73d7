/** Requests, messages and channels between the components of different nodes. */
export {
  type ChannelHandler,
  PeerChannel,
  type PeerChannelDeps,
  type PeerChannelSpec,
} from './peers/peer-channel.ts'
export { PeerMessage, type PeerMessageSpec } from './peers/peer-message.ts'
export {
  type PeerHandler,
  PeerRequest,
  type PeerRequestDeps,
  type PeerRequestSpec,
} from './peers/peer-request.ts'
export type {
  Callers,
  PeerDeclaration,
  PeerDeps,
  PeerException,
  PeerRule,
  TransportDeps,
  TransportLimits,
} from './contract/peer-rule.ts'
