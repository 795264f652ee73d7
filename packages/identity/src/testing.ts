/**
 * Test support: an in-memory store whose disk can fail, stall and crash, a compliance suite for
 * stores that works with any test runner, and an admission that needs no connection.
 *
 * @packageDocumentation
 */
export { admitDirectly } from './testing/admit-directly.ts'
export { identityStoreCases } from './testing/identity-store-cases.ts'
export type { IdentityStoreSetup } from './testing/identity-store-cases.ts'
export { createMemoryDisk, createMemoryStore } from './testing/memory-store.ts'
export type { MemoryDisk, MemoryStore } from './testing/memory-store.ts'
