/**
 * Small files that machines share, of which each is created once (`@mycelium/places`): in a folder
 * on a NAS, in a bucket, by WebDAV.
 *
 * @packageDocumentation
 */
export type { Place, PlaceCreateOptions, PlaceFile } from '@mycelium/interface'
export { parsePlaceUrl } from './address.ts'
export type { PlaceAddress } from './address.ts'
export { PlaceUnfitError } from './errors.ts'
export type { PlaceFlaw } from './errors.ts'
export { openPlace } from './open-place.ts'
export { provePlace } from './race.ts'
export type { PlaceProof, PlaceRaceOptions } from './race.ts'
export type { OpenedPlace, PlaceInit, PlaceLogin } from './types.ts'
