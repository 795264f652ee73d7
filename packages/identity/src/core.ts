/**
 * Signing and decoding of documents for the cores of other packages: no I/O, no `node:` imports.
 *
 * @packageDocumentation
 */
export { signedBytes } from './core/envelope.ts'
export { nodeIdOf, publicKeyIn } from './core/ids.ts'
export type { Crypto, Signer } from './core/model.ts'
export { areEqual, decodeCanonical, encodeCanonical } from './wire.ts'
export type { CborValue } from './wire.ts'
