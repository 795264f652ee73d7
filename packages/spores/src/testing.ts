/**
 * Test support for programs that use a store: a store in memory.
 *
 * @packageDocumentation
 */
export { createMemoryStore, type MemoryStoreOptions } from './testing/memory-store.ts'
