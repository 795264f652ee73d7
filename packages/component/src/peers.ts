/** Requests, messages and channels between the components of different nodes. */
export { PeerChannel, type PeerChannelSpec } from './peers/peer-channel.ts'
export { PeerMessage, type PeerMessageSpec } from './peers/peer-message.ts'
export { type PeerHandler, PeerRequest, type PeerRequestSpec } from './peers/peer-request.ts'
export type { Callers, PeerDeps, PeerRule } from './peers/rule.ts'
