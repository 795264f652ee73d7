/**
 * What the cores of other packages need to sign and to read documents: no I/O, no `node:`.
 *
 * @packageDocumentation
 */
export { signedBytes } from './core/envelope.ts'
export { nodeIdOf, publicKeyIn } from './core/ids.ts'
export type { Crypto, Signer } from './core/model.ts'
export { areEqual, decodeCanonical, encodeCanonical } from './wire.ts'
export type { CborValue } from './wire.ts'
