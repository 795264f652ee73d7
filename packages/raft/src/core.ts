/**
 * The pure parts of `@mycelium/raft` that the cores and simulations of other packages use: the byte
 * codec, the types for log positions and members, and the driver. Nothing here does I/O.
 *
 * @packageDocumentation
 */
export { ByteReader, ByteWriter, type TextBounds, UINT64_MAX, utf8Length } from './core/bytes.ts'
export type { DriverDeps } from './core/driver-ports.ts'
export { RaftDriver } from './core/driver.ts'
export { successorOf } from './core/successor.ts'
export { durableEnd } from './core/witness-relay.ts'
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
