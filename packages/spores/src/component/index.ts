/** The components that add this package to a node. They need the optional peer dependencies. */
export { KEY_BYTES_MAX, BACKUP_BYTES_MAX, VALUE_BYTES_MAX } from './state/cli/key-text.ts'
export { primaryStatus, STATE_COMMANDS, type StateStatus } from './state/commands.ts'
export { stateComponent } from './state/component.ts'
export { LEASE_MESSAGE_BYTES_MAX, LeaseListener } from './state/lease-listener.ts'
export { PEERS_MAX } from './gossip/settings.ts'
export { gossipComponent } from './gossip/component.ts'
export type { WithGossip } from './gossip/running.ts'
export { keepsState, primaryFolder } from './state/known-replicas.ts'
export { NAME_COMMANDS } from './names/commands.ts'
export { namesComponent } from './names/component.ts'
export { NODE_TYPE_COMMANDS } from './node-types/commands.ts'
export { nodeTypesComponent } from './node-types/component.ts'
export { PLACE_COMMANDS } from './witness/commands.ts'
export { placesComponent } from './witness/component.ts'
export { seedsComponent } from './seeds/component.ts'
export type { PrimaryState } from './state/running.ts'
export { SERVICE_COMMANDS } from './services/commands.ts'
export { servicesComponent } from './services/component.ts'
export { sitesComponent } from './sites/component.ts'
export { explained } from './state/state-trouble.ts'
export { PRIMARY_SERVICE } from './state/service.ts'

// Earlier releases used this name.
export {
  /** @deprecated Use `LeaseListener`. */
  LeaseListener as LeaseDoor,
} from './state/lease-listener.ts'

// Earlier releases had the stores here.
export {
  /** @deprecated Import it from `@mycelium/component/records`. */
  fullNodeHolders,
  /** @deprecated Import it from `@mycelium/component/records`. */
  jsonCodec,
  /** @deprecated Import it from `@mycelium/component/records`. */
  keyHolders,
  /** @deprecated Import it from `@mycelium/component/records`. */
  NamedStore,
  /** @deprecated Import it from `@mycelium/component/records`. */
  openSharedKey,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type RecordCodec,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type RecordUpdate,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type SealedCopies,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type SharedKey,
  /** @deprecated Import it from `@mycelium/component/records`. */
  shareKey,
  /** @deprecated Import it from `@mycelium/component/records`. */
  SignedRecordStore,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type SignedRecordStoreDeps,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type SignedRecordStoreInit,
  /** @deprecated Import it from `@mycelium/component/records`. */
  type StoredRecord,
} from '@mycelium/component/records'
