/**
 * Witness backends: small shared files that can each be created only once, in a directory on a NAS,
 * in an S3 bucket or over WebDAV. The API calls a witness a "place". The same backends also store
 * large files, such as backups.
 *
 * @packageDocumentation
 */
export type { Place, PlaceCreateOptions, PlaceFile } from '@mycelium/interface'
export { parsePlaceUrl, parsePlaceUrl as parseWitnessUrl } from './address.ts'
export type { PlaceAddress } from './address.ts'
export { PlaceUnfitError } from './errors.ts'
export type { PlaceFlaw } from './errors.ts'
export { openFileStore } from './file-store.ts'
export type { FileStore, FileStoreInit } from './file-store.ts'
export { openPlace, openPlace as openWitness } from './open-place.ts'
export { provePlace, provePlace as proveWitness } from './race.ts'
export type { PlaceProof, PlaceRaceOptions } from './race.ts'
export type { FilePart } from './types.ts'
export type { OpenedPlace, OpenedPlace as OpenedWitness, PlaceInit, PlaceLogin } from './types.ts'
