/** The exports that code without I/O may import. */
export { POOL_SIZE } from './constants.ts'
export { type Directory, directoryOf, type Guest } from './core/directory.ts'
export {
  addressIn,
  type Attachment,
  attachmentsOf,
  type Member,
  type MemberService,
  type PrivateNetwork,
  type Project,
  subnetOf,
  withAttachments,
} from './core/networks.ts'
export {
  duringDeploy,
  type JoinPlan,
  type JoinRequest,
  planJoin,
  stillFree,
} from './core/plan-join.ts'
