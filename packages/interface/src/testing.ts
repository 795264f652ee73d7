/**
 * Test support for code that implements or uses the contracts: in-memory channels, transports,
 * key-value states and disks, and compliance suites for any test runner.
 *
 * @packageDocumentation
 */
export { blockVolumeCases } from './testing/block-volume-cases.ts'
export { VOLUME_BLOCKS_MIN } from './testing/block-volume-setup.ts'
export type { BlockVolumeSetup } from './testing/block-volume-setup.ts'
export type { BulkChannelSetup } from './testing/bulk-channel-setup.ts'
export { bulkChannelCases } from './testing/bulk-channel-cases.ts'
export type { FencingLeasesSetup } from './testing/fencing-leases-setup.ts'
export { fencingLeasesCases } from './testing/fencing-leases-cases.ts'
export { KeyValueModel } from './testing/key-value-model.ts'
export type { KeyValueModelInit } from './testing/key-value-model.ts'
export { keyValueStateCases } from './testing/key-value-state-cases.ts'
export { createMemoryKeyValueStates } from './testing/key-value-state-memory.ts'
export type {
  MemoryKeyValueStates,
  MemoryKeyValueStatesDeps,
  MemoryKeyValueStatesInit,
} from './testing/key-value-state-memory.ts'
export type { KeyValueStateSetup } from './testing/key-value-state-setup.ts'
export { createMemoryChannelPair } from './testing/memory-channel-pair.ts'
export type { MemoryChannelPair, MemoryChannelPairInit } from './testing/memory-channel-pair.ts'
export { createMemoryDisk } from './testing/memory-disk.ts'
export type { MemoryDisk } from './testing/memory-disk.ts'
export type { MemoryDiskInit, VolumeOperation } from './testing/memory-blocks.ts'
export { messageTransportCases } from './testing/message-transport-cases.ts'
export type { MessageTransportSetup } from './testing/message-transport-setup.ts'
export { createMemoryTransports } from './testing/message-transport-memory.ts'
export type {
  MemoryTransports,
  MemoryTransportsDeps,
  MemoryTransportsInit,
} from './testing/message-transport-memory.ts'
export { createMemoryPlace } from './testing/memory-place.ts'
export type { MemoryPlaceCall, MemoryPlaceInit } from './testing/memory-place.ts'
export { placeCases } from './testing/place-cases.ts'
export type { PlaceSetup } from './testing/place-cases.ts'
export { vmPortCases } from './testing/vm-port-cases.ts'
export type { VmPortSetup } from './testing/vm-port-setup.ts'
