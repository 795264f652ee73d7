/**
 * Discovery of nodes and services in three tiers: the shared state of a network, which is a
 * replicated key-value store with watches, leases and a write policy; signed seed files; and
 * gossip. Start with `openStore`. In names, "Primary" means the shared state and "place" means a
 * witness.
 *
 * @packageDocumentation
 */
export { openStore } from './standalone/open-store.ts'
export type { BackupCalls, StoreWitness } from './standalone/store-types.ts'
export { connectStore } from './standalone/connect-store.ts'
export type { ConnectOptions, StoreClient } from './standalone/store-types.ts'
export type { Store, StoreOptions } from './standalone/store-types.ts'
export type {
  IncrementOptions,
  JsonCalls,
  JsonChange,
  JsonItem,
  KeyCalls,
  ListOptions,
  ListPage,
  StoreChange,
  StoreItem,
  TtlOptions,
  ValueCalls,
} from './calls/key-types.ts'
export type { StoreCommand, StoreOperation } from './core/protocol/extensions.ts'
export type { FencedCalls, FencedLock, FencedWork, FencedWrites } from './calls/fenced-writes.ts'
export type {
  Candidate,
  ChangeBatch,
  Command,
  CommandResult,
  LeaseId,
  MembersChange,
  MembersView,
  MemberView,
  Operation,
  OperationRefusal,
  OperationResult,
  PrimaryAnswer,
  PrimaryFailure,
  PrimaryRequest,
  SessionId,
} from './core/protocol/model.ts'
export { PrimaryState, type PrimaryStateInit } from './core/state/primary-state.ts'
export type { HistoryLimits } from './core/state/key-value-history.ts'
export type { PairLimit, PairStanding, Trouble } from './core/witness/pair-standing.ts'
export { pairWords } from './core/witness/status-words.ts'
export type {
  NamedPlace,
  NamedPlace as NamedWitness,
  ThirdDeps,
  ThirdDeps as WitnessDeps,
} from './witness/witness-types.ts'
export type { SessionLimits } from './core/state/sessions.ts'
export { packBackup, unpackBackup, type BackupHead } from './group/backup.ts'
export type { FoundInstance, Presence, Tier } from './core/discovery/authority.ts'
export type { HealthCheck } from './core/discovery/health-check.ts'
export { createDiscovery } from './discovery/discovery.ts'
export type {
  Discovery,
  DiscoveryDeps,
  DiscoveryInit,
  Service,
} from './discovery/discovery-types.ts'
export { findServiceBySeed, type SeededService } from './discovery/find-by-seed.ts'
export type { LocalInstance, Registration } from './discovery/local-instances.ts'
export { createPrimaryClient } from './client/primary-client.ts'
export { createPrimaryLeases } from './leases/primary-leases.ts'
export type {
  PrimaryLeases,
  PrimaryLeasesDeps,
  PrimaryLeasesInit,
} from './leases/primary-leases.ts'
export type {
  LeaderRequest,
  LeaderSource,
  LeaseTransport,
  LocalServer,
  PrimaryClient,
  PrimaryClientDeps,
  PrimaryClientInit,
  PrimaryTransport,
} from './client/ports.ts'
export {
  CONFIG_PREFIX,
  FACTS_PREFIX,
  KV_PREFIX,
  LEASES_PREFIX,
  MEMBERS_PREFIX,
  NODES_PREFIX,
  PLACEMENT_PREFIX,
  SERVICES_PREFIX,
} from './constants.ts'
export type { WritePolicy } from './core/server/allowed-operation.ts'
export { type FactSource, FactsMirror, type FactsMirrorDeps } from './records/facts-mirror.ts'
export { foundGroup, type FoundInit, readOwnState, restoreGroup } from './group/founding.ts'
export { type GroupName, newGeneration } from './group/group.ts'
export { LeaseLoop } from './leases/lease-loopback.ts'
export { Mirror, type MirrorDeps, type MirrorInit, readPrefix } from '@mycelium/interface/mirror'
export { createPrimary, createPrimary as createSharedState } from './primary/primary.ts'
export type { KeySpace, SpaceListener, SpaceReadOptions } from './primary/key-spaces.ts'
export type {
  SpaceChange,
  SpaceCompare,
  SpaceItem,
  SpaceLease,
  SpaceOutcome,
  SpaceRange,
  SpaceRefusal,
  SpaceStep,
  SpaceTransaction,
  SpaceView,
  StepResult,
} from './core/spaces/model.ts'
export { isInSpaceRange } from './core/spaces/space.ts'
export type { PrimaryDeps, PrimaryInit } from './primary/primary-init.ts'
export type { Primary, WithKeySpaces } from './primary/primary-types.ts'
export type { ProbeElections, WatchMachine } from './replica/peer-probes.ts'
export type { ReadyOptions } from './client/primary-ready.ts'
export type { RivalGroup } from './group/rival-groups.ts'
export type { PrimaryStatus } from './primary/primary-status.ts'
export {
  putRecord,
  readRecord,
  type RecordPlace,
  type SignedRecord,
  signRecord,
} from './records/records.ts'
export { Registry } from './discovery/registry.ts'
export type {
  KnownNode,
  KnownService,
  NodeRecord,
  RegistryDeps,
  RegistryInit,
  ServiceDetails,
  ServiceRecord,
} from './discovery/registry.ts'
export type { HeldLock, LockOptions, LockWork } from './calls/lock.ts'
export type { SeedContent, SeedState } from './core/discovery/seed-plan.ts'
export { SeedFiles, type SeedFilesDeps } from './discovery/seed-files.ts'
export { KeyFiles, type KeyFilesDeps } from './discovery/key-files.ts'
export { SeedLoop } from './discovery/seed-loop.ts'
export type { SeedGossip, SeedLoopDeps, SeedStatus } from './discovery/seed-loop.ts'
export { SeedReader } from './discovery/seed-reader.ts'
export type {
  DroppedFile,
  SeedReaderDeps,
  SeedReaderInit,
  SeedReading,
  SeedSearchOptions,
} from './discovery/seed-reader.ts'
export type { SeedFile } from './discovery/seed-wire.ts'
export { readServiceSeed } from './discovery/service-seed.ts'
export type { ServiceSeed, ServiceSeedDeps } from './discovery/service-seed.ts'
export { createSimpleCalls } from './calls/simple-calls.ts'
export type { PutOptions, SimpleCalls, SimpleCallsDeps } from './calls/simple-calls.ts'
export { createPrimaryTransports, type TransportSource } from './transports.ts'
export {
  createWritePolicy,
  factKey,
  OPEN_POLICY,
  type WritePolicyDeps,
} from './records/write-policy.ts'
export {
  BackupDamagedError,
  CounterError,
  ForeignDirectoryError,
  LockTimeoutError,
  MixedVersionsError,
  NotKeeperError,
  NotKeeperError as NotReplicaError,
  PrimaryExistsError,
  PrimaryRefusedError,
  SporesRecordError,
  SporesWireError,
  StoreInUseError,
  TokenRefusedError,
} from './errors.ts'
export {
  decodeAnswers,
  decodeCommand,
  decodeRequests,
  encodeAnswers,
  encodeCommand,
  encodeRequests,
  type ReceivedRequest,
} from './wire.ts'
export type { Entry, EntryContent, Health, InstanceEntry } from './core/discovery/entry.ts'
export { readEntry, signEntry } from './discovery/entry-wire.ts'
export type { DropReason, NodeState } from './core/discovery/gossip-model.ts'
export { Gossip } from './discovery/gossip.ts'
export type {
  DropCounts,
  GossipDeps,
  GossipEvents,
  GossipFabric,
  GossipInit,
} from './discovery/gossip.ts'
