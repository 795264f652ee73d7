/** Signed records in the shared state, and the secrets in them. */
export { NamedStore } from './records/named-store.ts'
export {
  jsonCodec,
  openRecord,
  type RecordCodec,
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
