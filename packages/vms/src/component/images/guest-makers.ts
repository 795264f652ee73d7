/** For `import()`: that of the package itself would make all of it one part of the bundle. */
export {
  prepareComposeGuest,
  prepareGuestImage,
  preparePostgresGuest,
  prepareRedisGuest,
} from '@mycelium/images'
