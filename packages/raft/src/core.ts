/**
 * Pure parts of `@mycelium/raft` for the cores of other packages: bytes, the words for positions
 * and members, and what drives a member, for their simulations. Nothing here does I/O.
 *
 * @packageDocumentation
 */
export { ByteReader, ByteWriter, type TextBounds, UINT64_MAX, utf8Length } from './core/bytes.ts'
export { type DriverDeps, RaftDriver } from './core/driver.ts'
export { durableEnd } from './core/third-relay.ts'
export type {
  EntryId,
  LogIndex,
  Membership,
  MembershipChange,
  Message,
  RaftId,
  Term,
} from './core/types.ts'
export { WireError } from './errors.ts'
