/**
 * Re-exports for a lazy `import()`. Importing the package itself that way would put all of it into
 * one bundle chunk.
 */
export {
  findNewestComposePackages,
  prepareComposeGuest,
  prepareFirmware,
  prepareGuestImage,
  preparePostgresGuest,
  prepareRedisGuest,
  probeApt,
} from '@mycelium/images'
