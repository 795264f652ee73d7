/**
 * Test support: an in-memory store whose disk can fail, stall and crash, and a compliance suite for
 * stores that works with any test runner.
 *
 * @packageDocumentation
 */
export { identityStoreCases } from './testing/identity-store-cases.ts'
export type { IdentityStoreSetup } from './testing/identity-store-cases.ts'
export { createMemoryDisk, createMemoryStore } from './testing/memory-store.ts'
export type { MemoryDisk, MemoryStore } from './testing/memory-store.ts'
