/**
 * An NBD server over any `BlockVolume`, for QEMU, libnbd and every other client of the protocol.
 *
 * @packageDocumentation
 */
export type { NbdSession, NbdTransmission } from './connection.ts'
export { NbdClosedError, NbdFolderLockedError } from './errors.ts'
export { createNbdServer } from './server.ts'
export type { NbdExport, NbdServer, NbdServerInit, ReleasingNbdServer } from './server.ts'
