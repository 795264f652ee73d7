/** The components that add this package to a node. They need the optional peer dependencies. */
export { KEY_BYTES_MAX } from './cli/key-text.ts'
export { BACKUP_BYTES_MAX, VALUE_BYTES_MAX } from './cli/kv.ts'
export { primaryStatus, STATE_COMMANDS, type StateStatus } from './commands.ts'
export { stateComponent } from './component.ts'
export { LEASE_MESSAGE_BYTES_MAX } from './constants.ts'
export { PEERS_MAX } from './gossip/settings.ts'
export { gossipComponent } from './gossip/component.ts'
export type { WithGossip } from './gossip/running.ts'
export { keepsState } from './known-replicas.ts'
export { LeaseListener } from './lease-listener.ts'
export { NamedStore } from './named-store.ts'
export { NAME_COMMANDS } from './names/commands.ts'
export { namesComponent } from './names/component.ts'
export { NODE_TYPE_COMMANDS } from './node-types/commands.ts'
export { nodeTypesComponent } from './node-types/component.ts'
export { PLACE_COMMANDS } from './witness/commands.ts'
export { placesComponent } from './witness/component.ts'
export { primaryFolder } from './primary-folder.ts'
export {
  jsonCodec,
  type RecordCodec,
  type RecordUpdate,
  SignedRecordStore,
  type SignedRecordStoreDeps,
  type SignedRecordStoreInit,
  type StoredRecord,
} from './record-store.ts'
export { seedsComponent } from './seeds/component.ts'
export type { PrimaryState } from './running.ts'
export { SERVICE_COMMANDS } from './services/commands.ts'
export { servicesComponent } from './services/component.ts'
export {
  fullNodeHolders,
  keyHolders,
  openSharedKey,
  type SealedCopies,
  type SharedKey,
  shareKey,
} from './shared-key.ts'
export { explained } from './state-trouble.ts'

// Earlier releases used this name.
export {
  /** @deprecated Use `LeaseListener`. */
  LeaseListener as LeaseDoor,
} from './lease-listener.ts'
