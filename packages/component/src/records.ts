/** Signed records in the shared state, their secrets, and their namespaces. */
export { NamedStore } from './records/named-store.ts'
export {
  joinGuards,
  jsonCodec,
  openRecord,
  type RecordCodec,
  type RecordGuard,
  type RecordUpdate,
  SignedRecordStore,
  type SignedRecordStoreDeps,
  type SignedRecordStoreInit,
  type StoredRecord,
} from './records/record-store.ts'
export {
  fullNodeHolders,
  keyHolders,
  openKeyCopy,
  openSharedKey,
  type SealedCopies,
  type SharedKey,
  shareKey,
} from './records/shared-key.ts'
export {
  type SealInit,
  type SecretContent,
  type SecretDeps,
  type SecretSpec,
  SharedSecret,
} from './records/secret.ts'
export {
  type NamespacedSpec,
  NamespacedRecords,
  type NamespaceReference,
} from './records/namespaced.ts'
export {
  type NamespaceRecord,
  NAMESPACES_PREFIX,
  namespaceStore,
  refuseUnknownNamespace,
} from './records/namespaces.ts'
export { SecretStore } from './secrets/store.ts'
