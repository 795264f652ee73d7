/**
 * Member nodes connected by libp2p: reconnects, round-trip times, messages between members.
 *
 * @packageDocumentation
 */
export { createFabric, startOutsideRelay } from './fabric.ts'
export { fabric } from './service.ts'
export type { FabricComponents, FabricServiceInit } from './service.ts'
export { lazyTls } from './lazy-tls.ts'
export { dialProtocol, type DialProtocolInit } from './dial-protocol.ts'
export { isLoopbackOnly } from './addresses.ts'
export { startLanDiscovery } from './lan-discovery.ts'
export type {
  LanAnswer,
  LanDiscovery,
  LanDiscoveryDeps,
  LanDiscoveryInit,
} from './lan-discovery.ts'
export type { Fabric, FabricDeps, FabricEvents, FabricService, PeerView } from './types.ts'
export type { OutsideRelay, OutsideRelayInit } from './types.ts'
export type { FabricInit, KnownPeer } from './config.ts'
export type { LinkLimit } from './core/link-demand.ts'
export type { PeerClock } from './peer-clocks.ts'
export type { TwinsFound, TwinsFound as DuplicatesFound } from './duplicate-identity.ts'
export type { FabricTransport } from './transport.ts'
export type { TransportInit } from './transport-config.ts'
export { measureCapabilities, parseCapabilities } from './capabilities.ts'
export type { CapabilityRecord, MeasureInit } from './capabilities.ts'
export { type MachineMemory, measureMemory } from './machine-memory.ts'
export { measureConditions } from './conditions.ts'
export type { MeasureConditionsInit } from './conditions.ts'
export {
  DEFAULT_PROMOTION,
  describeLack,
  hasThresholds,
  lacksOf,
  stepPromotion,
} from './core/promotion.ts'
export type {
  Lack,
  NodeConditions,
  PromotionInit,
  PromotionInput,
  PromotionState,
  PromotionStep,
  PromotionThresholds,
} from './core/promotion.ts'
export { NODE_PRESETS } from './node-type.ts'
export type { NodePreset } from './node-type.ts'
export { createSystemClock, createSystemRandom } from '@mycelium/interface/system'
export {
  FabricCapabilitiesError,
  FabricFrameError,
  FabricListenError,
  FabricStoppedError,
} from './errors.ts'
