/**
 * The identity and the audit log of a node, and the commands that change them.
 *
 * @packageDocumentation
 */
export { checkAddress } from './addresses.ts'
export { JoinCodes } from './join-codes.ts'
export {
  keepFormerKey,
  type NodeParts,
  type NodePartsInit,
  offlineContextOf,
  openNodeParts,
} from './node-parts.ts'
export { MEMBERSHIP_HANDLERS, type MembershipExecutor } from './handlers.ts'
export { joinNetwork } from './join-network.ts'
export { restoreIdentity } from './restore-identity.ts'
