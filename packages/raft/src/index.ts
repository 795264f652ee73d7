/**
 * Raft as a pure core: a replicated log without threads, clocks or sockets.
 *
 * @packageDocumentation
 */
export { createBootstrap, type Founder } from './bootstrap.ts'
export type { RaftConfig, RaftInit } from './core/config.ts'
export type {
  CapturedSnapshot,
  CoreInit,
  DriverInit,
  DriverPorts,
  DriverState,
  ProposalOutcome,
  ReadOutcome,
  SnapshotInit,
} from './core/driver-ports.ts'
export {
  describeChange,
  describeData,
  describeEntry,
  describeHardState,
  describeId,
  describeMembership,
  describeMessage,
  describeProposal,
  describeReady,
  describeSnapshot,
  describeSoftState,
} from './core/describe.ts'
export { MemoryStorage } from './core/memory-storage.ts'
export type { ProgressState } from './core/progress.ts'
export { type MemberProgress, type RaftStatus, RawNode } from './core/raw-node.ts'
export type { StateMachine } from './core/state-machine.ts'
export type { LogStorage } from './core/storage.ts'
export type { ThirdVoter, ThirdVoter as WitnessVoter } from './core/witness-relay.ts'
export type {
  Addressed,
  Entry,
  EntryId,
  HardState,
  LogIndex,
  Membership,
  MembershipChange,
  Message,
  MessageOf,
  MessageType,
  Proposal,
  RaftId,
  ReadState,
  Ready,
  Role,
  SingleChange,
  Snapshot,
  SoftState,
  Term,
} from './core/types.ts'
export type { DiskLog, DiskLogInit, DiskLogStats, OwnSnapshot } from './disk/disk-log.ts'
export { openDiskLog } from './disk/open-disk-log.ts'
export {
  DiskError,
  DiskFullError,
  InvariantError,
  LogBehindError,
  LogCorruptError,
  LogForeignError,
  LogIncompleteError,
  LogLockedError,
  LogUnsafePathError,
  LogVersionError,
  MembershipChangeError,
  ProposalDroppedError,
  ProposalUnknownError,
  ReadDroppedError,
  StreamError,
  WireError,
} from './errors.ts'
export { ENTRY_BYTES_MAX } from './member-config.ts'
export { createRaftMember } from './member.ts'
export type {
  MemberLog,
  RaftMember,
  RaftMemberDeps,
  RaftMemberEvents,
  RaftMemberInit,
  RaftMemberStats,
  RaftObserver,
} from './member-types.ts'
export {
  CONTEXT_BYTES_MAX,
  decodeMessage,
  decodeRecord,
  encodeMessage,
  encodeRecord,
  ENTRIES_MAX,
  ID_BYTES_MAX,
  type LogRecord,
  MEMBERS_MAX,
  WIRE_BYTES_MAX,
} from './wire.ts'
